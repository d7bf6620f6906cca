/** The buttons that add files and elements, and that open the catalogue. */
import type { JSX } from "preact";
import { useRef } from "preact/hooks";
import { request } from "../shared/api";
import { inserted } from "./arrange";
import { transcribe, withVoice, withWaveform } from "./captions";
import { type MotionRoles, targetOf, withEffect, withMotion } from "./catalogue";
import { FOOTAGE } from "./clips";
import { type Command, layoutOf } from "./commands";
import { type Composition, type Element, childPath, childrenOf, elementsOf, inline } from "./composition";
import { isContainer, isWithin, labelOf, parse } from "./composition";
import { type Cut, cutsOf } from "./cuts";
import { type Editing, onlyFor } from "./editing";
import { isExpression } from "./fields";
import { IconButton } from "./icons";
import { wordsOf } from "./labels";
import { type Family, MotionPicker, Picker, TransitionPicker, catalogue } from "./pickers";
import { PRESETS, SHAPES, withPreset } from "./presets";
import { withClip } from "./sequence";
import { Transcript, transcribedBy } from "./transcript";
import { sampleUrl } from "./upload";

export type Capabilities = Record<Family, { supported: string[] }> &
  Record<"fonts" | "voices" | "speech_providers", string[]> & { motion_roles: MotionRoles };

export interface Tools {
  editing: Editing;
  capabilities: Capabilities;
  /** Shows a dialog, or closes it. */
  setDialog: (dialog?: JSX.Element) => void;
}

const samplePhoto = (): Promise<string> => sampleUrl("media/photo-1.jpg", () => undefined);

function add(preset: Element): Command {
  if (preset.type === "scene") return (context) => withClip(context, preset);
  return async (context) =>
    withPreset(context, preset.type === "image" ? { ...preset, source_url: await samplePhoto() } : preset);
}

/** Without footage, a sample photo shows the effect. */
function applyEffect(type: string): Command {
  return async (context) => {
    const composition = parse(context.text);
    if (isContainer(elementsOf(composition).get(context.selected)) || (await targetOf(context, FOOTAGE)))
      return withEffect(context, type);
    const photo = { type: "image", source_url: await samplePhoto(), duration: "end", fit: "cover", z_index: -1 };
    return inserted(
      context.text,
      childPath("", childrenOf(composition, "").size),
      inline({ ...photo, effects: [{ type }] }),
    );
  };
}

/** For the cut that was clicked, or else for the one nearest to the playhead, preferably of the selection. */
export function showTransitions({ editing, capabilities, setDialog }: Tools, clicked?: Cut): void {
  editing.run(async (context) => {
    const { text, selected, time } = context;
    const composition = parse(text);
    const cuts = cutsOf(composition, await layoutOf(context));
    const nearest = cuts.toSorted((one, other) => Math.abs(one.to.start - time) - Math.abs(other.to.start - time));
    const cut =
      clicked ?? nearest.find(({ from, to }) => [from, to].some(({ path }) => isWithin(selected, path))) ?? nearest[0];
    if (!cut) throw new Error("A transition needs two clips or scenes that touch.");
    function apply(command: Command): void {
      setDialog();
      editing.run(onlyFor(text, command));
    }
    const names = capabilities.transitions.supported;
    setDialog(<TransitionPicker {...{ names, composition, cuts, cut }} onPick={apply} onClose={() => setDialog()} />);
    return { text, selected };
  });
}

/** Opens the editor of a text, or of what captions say. */
export function editWords({ editing, setDialog }: Tools, composition: Composition, path: string): void {
  const elements = elementsOf(composition);
  const element = elements.get(path);
  const clip = transcribedBy(composition, element);
  function apply(command: Command): void {
    setDialog();
    editing.run(command);
  }
  if (typeof element?.text === "string") editing.setTyping(path);
  else if (clip?.speech) editing.select([...elements].find(([, one]) => one === clip)?.[0] ?? path);
  else if (element && clip && !isExpression(composition, clip.source_url))
    setDialog(<Transcript clip={clip} captions={element} onApply={apply} onClose={() => setDialog()} />);
}

export function Toolbar({ onFiles, ...tools }: Tools & { onFiles: (files: File[]) => void }): JSX.Element {
  const { editing, capabilities, setDialog } = tools;
  const fileInput = useRef<HTMLInputElement>(null);
  const close = (): void => setDialog();
  function apply(command: Command): void {
    close();
    editing.show(command);
  }
  function showVoices(): void {
    editing.run(async ({ text, selected }) => {
      const { voices, speech_providers } = await request<Capabilities>("GET", "v1/capabilities");
      const choices = [...voices, ...speech_providers].map((name) => ({ name, title: name }));
      if (!choices.length) throw new Error("No render node has a voice. On one, run: framelane models pull af_heart");
      const pick = (name: string): void =>
        apply((context) => withVoice(context, voices.includes(name) ? { voice: name } : { provider: name }));
      setDialog(<Picker title="Voices" choices={choices} onPick={pick} onClose={close} />);
      return { text, selected };
    });
  }
  function showShapes(): void {
    const choices = [...SHAPES.map(labelOf), "Waveform"].map((name) => ({ name, title: name }));
    function pick(name: string): void {
      const shape = SHAPES.find((shape) => shape.name === name);
      apply(shape ? add(shape) : withWaveform);
    }
    setDialog(<Picker title="Shape" choices={choices} onPick={pick} onClose={close} />);
  }
  function showEffects(): void {
    const choices = catalogue("effects", capabilities.effects.supported);
    setDialog(<Picker title="Effect" choices={choices} onPick={(type) => apply(applyEffect(type))} onClose={close} />);
  }
  function showMotions(): void {
    const { motions, motion_roles: roles } = capabilities;
    setDialog(
      <MotionPicker
        names={motions.supported}
        roles={roles}
        onPick={(type, role) => apply((context) => withMotion(context, type, role, roles))}
        onClose={close}
      />,
    );
  }
  const preset = (name: keyof typeof PRESETS): JSX.Element => (
    <IconButton icon={name} label={`Add ${name}`} caption={wordsOf(name)} onClick={() => apply(add(PRESETS[name]))} />
  );
  return (
    <div class="toolbar">
      <IconButton
        icon="file"
        label="Add file"
        caption="Add file"
        shortcut="media, a font, a LUT, captions, or CSV for a batch"
        onClick={() => fileInput.current?.click()}
      />
      <input
        ref={fileInput}
        type="file"
        multiple
        hidden
        onChange={({ currentTarget }) => {
          onFiles([...(currentTarget.files ?? [])]);
          currentTarget.value = "";
        }}
      />
      {preset("text")}
      <IconButton icon="captions" label="Add captions" caption="Captions" onClick={() => apply(transcribe)} />
      <IconButton icon="voice" label="Voice" caption="Voice" onClick={showVoices} />
      <hr />
      <IconButton icon="motion" label="Motion" caption="Motion" onClick={showMotions} />
      <IconButton icon="effect" label="Effect" caption="Effect" onClick={showEffects} />
      <IconButton icon="transition" label="Transition" caption="Transition" onClick={() => showTransitions(tools)} />
      <hr />
      <IconButton icon="shape" label="Add shape" caption="Shape" onClick={showShapes} />
      {(["image", "box", "scene"] as const).map(preset)}
    </div>
  );
}
