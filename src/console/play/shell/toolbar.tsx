/** The buttons that add files and elements, and that open the catalogue. */
import type { JSX } from "preact";
import { useRef } from "preact/hooks";
import { Dialog } from "../../shared/components";
import { usePoll } from "../../shared/hooks";
import { inserted } from "../commands/arrange";
import { transcribe, withVoice, withWaveform } from "../commands/captions";
import { type MotionRoles, addEffect, addMotion } from "../commands/catalogue";
import type { Command } from "../commands/command";
import { PRESETS, SHAPES, onPage, withPreset } from "../commands/presets";
import { addRegion } from "../commands/redact";
import { withClip } from "../commands/sequence";
import { FOOTAGE } from "../document/clips";
import {
  type Element,
  childPath,
  childrenOf,
  inline,
  isContainer,
  isWithin,
  labelOf,
  parse,
} from "../document/composition";
import { type Cut, cutsOf } from "../document/cuts";
import { wordsOf } from "../document/labels";
import { run } from "../state/dispatch";
import { layout } from "../state/preview";
import * as store from "../state/store";
import * as ui from "../state/ui";
import { sampleFile } from "../state/upload";
import { IconButton } from "../widgets/icons";
import { browse, uploadForDocument } from "../widgets/media";
import { addFiles } from "./drops";
import { type Family, MotionPicker, Picker, TransitionPicker, catalogue } from "./pickers";

export type Capabilities = Record<Family, { supported: string[] }> &
  Record<"fonts" | "voices" | "speech_providers", string[]> & { motion_roles: MotionRoles };

const close = ui.closeDialog;

function setDialog(dialog: JSX.Element): void {
  ui.dialog.value = dialog;
}

function apply(command: Command): void {
  close();
  run(command, { reveals: true });
}

function add(preset: Element): Command {
  return preset.type === "scene"
    ? (context) => withClip(context, preset)
    : onPage((context) => withPreset(context, preset));
}

function addImage(): void {
  browse({ accept: "image/*,.heic" }, ([file]) =>
    ui.task(async () => {
      const { source_url } = await uploadForDocument(file);
      run(add({ ...PRESETS.image, name: file.name, source_url }), { reveals: true });
    }),
  );
}

/** Without footage, a sample photo shows the effect. */
function applyEffect(type: string): void {
  const elements = store.elements.value;
  if (
    isContainer(elements.get(store.selected.value)) ||
    [...elements.values()].some((one) => FOOTAGE.includes(one.type))
  )
    return apply(addEffect(type));
  close();
  ui.task(async () => {
    const { source_url } = await uploadForDocument(await sampleFile("media/photo-1.jpg"));
    const photo = { type: "image", source_url, duration: "end", fit: "cover", z_index: -1, effects: [{ type }] };
    run(({ text }) => inserted(text, childPath("", childrenOf(parse(text), "").size), inline(photo)), {
      reveals: true,
    });
  });
}

/** For the cut that was clicked, or else for the one nearest to the playhead, preferably of the selection. */
export function showTransitions(capabilities: Capabilities, clicked?: Cut): void {
  const composition = store.composition.value ?? {};
  const time = ui.time.value;
  const cuts = layout.value ? cutsOf(composition, layout.value) : [];
  const nearest = cuts.toSorted((one, other) => Math.abs(one.to.start - time) - Math.abs(other.to.start - time));
  const cut =
    clicked ??
    nearest.find(({ from, to }) => [from, to].some(({ path }) => isWithin(store.selected.value, path))) ??
    nearest[0];
  if (!cut) return ui.report("A transition needs two clips or scenes that touch.");
  const { id } = store.present.value;
  function pick(command: Command): void {
    if (store.present.value.id === id) return apply(command);
    close();
    ui.report("An upload has changed the clips meanwhile. Choose the transition again.");
  }
  const names = capabilities.transitions.supported;
  setDialog(
    <TransitionPicker
      {...{ names, composition, cuts, cut }}
      roles={capabilities.motion_roles}
      onPick={pick}
      onClose={close}
    />,
  );
}

/** A node may have got a voice since the page was loaded. */
function Voices({ known }: { known: Capabilities }): JSX.Element {
  const { voices, speech_providers } = usePoll<Capabilities>("v1/capabilities", () => true).data ?? known;
  const choices = [...voices, ...speech_providers].map((name) => ({ name, title: name }));
  const pick = (name: string): void =>
    apply((context) => withVoice(context, voices.includes(name) ? { voice: name } : { provider: name }));
  if (choices.length) return <Picker title="Voices" choices={choices} onPick={pick} onClose={close} />;
  return (
    <Dialog title="Voices" onClose={close}>
      <p>
        No render node has a voice. On one, run <code>framelane models pull af_heart</code>, or add a recording as a
        file.
      </p>
    </Dialog>
  );
}

export function Toolbar({ capabilities }: { capabilities: Capabilities }): JSX.Element {
  const fileInput = useRef<HTMLInputElement>(null);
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
    setDialog(<Picker title="Effect" choices={choices} onPick={applyEffect} onClose={close} />);
  }
  function showMotions(): void {
    const { motions, motion_roles: roles } = capabilities;
    setDialog(
      <MotionPicker
        names={motions.supported}
        roles={roles}
        onPick={(type, role) => apply(addMotion(type, role, roles))}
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
        shortcut="media, a font, a LUT, captions, JSON, or CSV for a batch"
        onClick={() => fileInput.current?.click()}
      />
      <input
        ref={fileInput}
        type="file"
        multiple
        hidden
        onChange={({ currentTarget }) => {
          addFiles([...(currentTarget.files ?? [])]);
          currentTarget.value = "";
        }}
      />
      {preset("text")}
      <IconButton icon="captions" label="Add captions" caption="Captions" onClick={() => apply(transcribe)} />
      <IconButton
        icon="voice"
        label="Voice"
        caption="Voice"
        onClick={() => setDialog(<Voices known={capabilities} />)}
      />
      <hr />
      <IconButton icon="motion" label="Motion" caption="Motion" onClick={showMotions} />
      <IconButton icon="effect" label="Effect" caption="Effect" onClick={showEffects} />
      <IconButton
        icon="transition"
        label="Transition"
        caption="Transition"
        onClick={() => showTransitions(capabilities)}
      />
      <hr />
      <IconButton icon="shape" label="Add shape" caption="Shape" onClick={showShapes} />
      <IconButton icon="image" label="Add image" caption="Image" onClick={addImage} />
      <IconButton icon="blur" label="Add blur" caption="Blur" onClick={() => apply(addRegion)} />
      {(["box", "scene"] as const).map(preset)}
    </div>
  );
}
