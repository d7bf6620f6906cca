/** The pickers of examples, of voices, and of effects, motions and transitions. */
import type { ComponentChildren, JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { Dialog, Empty } from "../../shared/components";
import { type MotionRoles, ROLES, type Role } from "../commands/catalogue";
import type { Command } from "../commands/command";
import { morphed } from "../commands/morph";
import { type Composition, asText, elementsOf, labelOf, parentOf } from "../document/composition";
import { type Cut, withTransition } from "../document/cuts";
import { without } from "../document/json";
import { matches, wordsOf } from "../document/labels";
import { type OnProgress, sampleFile, sampleUrl } from "../state/upload";
import { Segments } from "../widgets/panes";

/** A path in an expression has single quotes. */
const SAMPLE_PATH = /(?<=["'])media\/[\w.-]+(?=["'])/g;
const FEW_CHOICES = 6;
const TRANSITION_SECONDS = 0.8;

export type Family = "effects" | "motions" | "transitions";

export interface Choice {
  name: string;
  title: string;
  image?: string;
  /** The CSV file of a template. */
  rows?: string;
}

interface PickerProps {
  title: string;
  choices: Choice[];
  /** What the filter searches, if that is more than the choices. */
  all?: Choice[];
  onPick: (name: string) => void;
  onClose: () => void;
  /** Options, above the choices. */
  children?: ComponentChildren;
}

export function Picker({ title, choices, all = choices, onPick, onClose, children }: PickerProps): JSX.Element {
  const [search, setSearch] = useState("");
  const found = search ? all.filter(({ name, title }) => matches(search, name, title)) : choices;
  const filter = (
    <input
      type="search"
      aria-label="Filter"
      placeholder="Filter"
      onInput={(event) => setSearch(event.currentTarget.value)}
    />
  );
  return (
    <Dialog title={title} actions={all.length > FEW_CHOICES && filter} onClose={onClose}>
      {children}
      <div class="choices" data-kind={title}>
        {found.length === 0 && <Empty>Nothing matches.</Empty>}
        {found.map(({ name, title, image }) => (
          <button key={name} onClick={() => onPick(name)}>
            {image && <img src={image} alt="" loading="lazy" />}
            {title}
          </button>
        ))}
      </div>
    </Dialog>
  );
}

/** The examples that the manual's index lists. */
export function useExamples(): Choice[] {
  const [index, setIndex] = useState("");
  useEffect(() => void sampleFile("README.md").then(async (file) => setIndex(await file.text())), []);
  return [...index.matchAll(/\((frames\/\S+)\) \| \[(.+?)\]\((\S+\.json)\)(?:.*\((\S+\.csv)\))?/g)].map(
    ([, frame, title = "", name = "", rows]) => ({ name, title, rows, image: `play/examples/${frame}` }),
  );
}

/** An example's text, with uploads in place of its paths. */
export async function loadExample(name: string, onProgress: OnProgress): Promise<string> {
  const text = await (await sampleFile(name)).text();
  const paths = [...new Set(text.match(SAMPLE_PATH))];
  const urls = await Promise.all(paths.map((path) => sampleUrl(path, onProgress)));
  return text.replace(SAMPLE_PATH, (path) => urls[paths.indexOf(path)] ?? path);
}

/** In the server's order, which starts with the most common. */
export function catalogue(family: Family, names: string[]): Choice[] {
  return names.map((name) => ({
    name,
    title: wordsOf(name),
    image: name === "cut" ? undefined : `play/catalogue/${family}-${name}.jpg`,
  }));
}

interface MotionPickerProps {
  names: string[];
  roles: MotionRoles;
  onPick: (type: string, role: Role) => void;
  onClose: () => void;
}

export function MotionPicker({ names, roles, onPick, onClose }: MotionPickerProps): JSX.Element {
  const [role, setRole] = useState<Role>("entrance");
  const suitable = names.filter((name) => roles[name]?.includes(role));
  return (
    <Picker
      title="Motion"
      choices={catalogue("motions", suitable)}
      all={catalogue(
        "motions",
        names.filter((name) => roles[name]?.length),
      )}
      onPick={(type) => onPick(type, suitable.includes(type) ? role : (roles[type]?.[0] ?? role))}
      onClose={onClose}
    >
      <Segments label="Role" options={ROLES} value={role} nameOf={wordsOf} onChange={setRole} />
    </Picker>
  );
}

interface TransitionPickerProps {
  names: string[];
  roles: MotionRoles;
  composition: Composition;
  cuts: Cut[];
  cut: Cut;
  onPick: (command: Command) => void;
  onClose: () => void;
}

export function TransitionPicker({
  names,
  roles,
  composition,
  cuts,
  cut,
  onPick,
  onClose,
}: TransitionPickerProps): JSX.Element {
  const { from, to, transition, location } = cut;
  const [seconds, setSeconds] = useState(asText(transition?.duration ?? TRANSITION_SECONDS));
  const [isForAll, setForAll] = useState(false);
  const siblings = cuts.filter((other) => parentOf(other.to.path) === parentOf(to.path));
  const [outgoing, incoming] = [from, to].map(({ path }) => labelOf(elementsOf(composition).get(path)));
  const joinsScenes = [from, to].every(({ path }) => elementsOf(composition).get(path)?.type === "scene");
  const ordered = names.toSorted((one, other) =>
    joinsScenes ? Number(other === "morph") - Number(one === "morph") : 0,
  );
  function apply(type: unknown): void {
    const fields = {
      type,
      duration: Number(seconds) > 0 ? Number(seconds) : (transition?.duration ?? TRANSITION_SECONDS),
    };
    const chosen = isForAll ? siblings : [cut];
    onPick(({ text, selected }) => {
      const edit = { text: chosen.reduce((text, one) => withTransition(text, one, fields), text), selected };
      if (type !== "morph") return { ...edit, time: (from.end + to.start) / 2 };
      // After the morph, a drag takes the elements of the second scene, where they rest.
      const time = Math.min(to.start + Number(fields.duration) || to.start, (to.start + to.end) / 2);
      return morphed(
        { ...edit, time },
        chosen.map(({ from, to }) => [from.path, to.path]),
        roles,
      );
    });
  }
  return (
    <Picker title="Transition" choices={catalogue("transitions", ordered)} onPick={apply} onClose={onClose}>
      <div class="row options">
        <span class="muted">
          From “{outgoing}” to “{incoming}”, at {to.start.toFixed(2)} s
        </span>
        <label class="row">
          Seconds
          <input
            type="number"
            min={0.1}
            step={0.1}
            value={seconds}
            onInput={(event) => setSeconds(event.currentTarget.value)}
          />
        </label>
        {siblings.length > 1 && (
          <label class="row">
            <input type="checkbox" checked={isForAll} onChange={() => setForAll(!isForAll)} /> At every cut
          </label>
        )}
        {transition && location && (
          <>
            <button onClick={() => apply(transition.type)}>Keep {wordsOf(asText(transition.type))}</button>
            <button
              class="danger"
              onClick={() => onPick(({ text, selected }) => ({ text: without(text, location), selected }))}
            >
              {transition.from_id ? "Remove" : "Remove from every cut"}
            </button>
          </>
        )}
      </div>
    </Picker>
  );
}
