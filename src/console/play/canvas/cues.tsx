/** Corrects a caption file, by uploading an edited copy. */
import type { JSX } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";
import { Alert, Dialog } from "../../shared/components";
import { useAction } from "../../shared/hooks";
import { asText } from "../document/composition";
import { enteredAt, setValue } from "../inspector/variables";
import { run } from "../state/dispatch";
import { shownAt } from "../state/shown";
import { contentOf, sourceOf } from "../state/sources";
import * as store from "../state/store";
import * as ui from "../state/ui";
import { decode } from "../widgets/decode";
import { uploadForDocument } from "../widgets/media";

export function CueEditor({ path }: { path: string }): JSX.Element {
  const [{ binding }] = useState(() => shownAt(path, ["captions_url"]));
  const [url] = useState(
    asText(
      binding
        ? (enteredAt(binding.location) ?? binding.variable.default)
        : store.elements.value.get(path)?.captions_url,
    ),
  );
  const [cues, setCues] = useState("");
  const action = useAction();
  async function load(): Promise<void> {
    const { text, isUnicode } = decode(new Uint8Array(await contentOf(url)));
    if (!isUnicode) throw new Error("The file is not in Unicode. Correct it in another editor, and add it again.");
    setCues(text);
  }
  async function apply(): Promise<void> {
    const { source_url } = await uploadForDocument(new File([cues], (await sourceOf(url)).name)).finally(
      () => (ui.uploading.value = undefined),
    );
    if (binding) setValue(binding.location, source_url);
    // The parts of a split clip share the file.
    else run(({ text, selected }) => ({ text: text.replaceAll(url, source_url), selected }));
    ui.closeDialog();
  }
  useLayoutEffect(() => action.run(load), []);
  const button = (
    <button class="primary" disabled={action.isBusy || !cues} onClick={() => action.run(apply)}>
      Apply
    </button>
  );
  return (
    <Dialog title="Correct the captions" actions={button} onClose={ui.closeDialog}>
      <Alert error={action.error} />
      <textarea
        aria-label="Caption file"
        rows={16}
        dir="auto"
        disabled={action.isBusy}
        value={cues}
        onInput={(event) => setCues(event.currentTarget.value)}
      />
    </Dialog>
  );
}
