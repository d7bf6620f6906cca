/** Corrects the words of captions from speech, by making the edited transcript their `script`. */
import type { JSX } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";
import { type Render, isActive, request } from "../../shared/api";
import { Alert, Dialog } from "../../shared/components";
import { useAction } from "../../shared/hooks";
import type { Command } from "../commands/command";
import { type Composition, type Element, asText, elementsOf, parse, steps } from "../document/composition";
import { withFields } from "../document/json";

/** The clip that captions transcribe. */
export function transcribedBy(composition: Composition, captions?: Element): Element | undefined {
  const id = captions?.transcript_source;
  return id ? [...elementsOf(composition).values()].find((clip) => clip.id === id) : undefined;
}

async function transcriptOf({ source_url, audio_track }: Element, { language, word_boost }: Element): Promise<string> {
  const body = { source_url, audio_track, language, word_boost };
  let task = await request<Render>("POST", "v1/tasks/transcribe", body);
  while (isActive(task.status)) task = await request<Render>("GET", `v1/tasks/${task.id}?wait=5`);
  if (task.error) throw new Error(task.error.message);
  return (await request<{ text: string }>("GET", `v1/tasks/${task.id}/download?format=json`)).text;
}

interface TranscriptProps {
  clip: Element;
  captions: Element;
  onApply: (command: Command) => void;
  onClose: () => void;
}

export function Transcript({ clip, captions, onApply, onClose }: TranscriptProps): JSX.Element {
  const [script, setScript] = useState(asText(captions.script));
  const action = useAction();
  useLayoutEffect(() => action.run(async () => script || setScript(await transcriptOf(clip, captions))), []);
  const correct: Command = ({ text, selected }) => {
    const composition = parse(text);
    const parts = [...elementsOf(composition)].filter(
      ([, one]) => transcribedBy(composition, one)?.source_url === clip.source_url,
    );
    return {
      text: parts.reduce((text, [path]) => withFields(text, steps(path), { script: script || undefined }), text),
      selected,
    };
  };
  const apply = (
    <button class="primary" disabled={action.isBusy} onClick={() => onApply(correct)}>
      Apply
    </button>
  );
  return (
    <Dialog title="Correct the captions" actions={apply} onClose={onClose}>
      <p class="muted" role="status">
        {action.isBusy ? "Transcribing…" : "This is what is said in the whole file. The words keep their times."}
      </p>
      <Alert error={action.error} />
      <textarea
        aria-label="Transcript"
        rows={12}
        dir="auto"
        disabled={action.isBusy}
        value={script}
        onInput={(event) => setScript(event.currentTarget.value)}
      />
    </Dialog>
  );
}
