/** Reports how the cells of a CSV file and the files that came with it match. */
import type { JSX } from "preact";
import { plural } from "../../shared/format";
import { browse } from "../widgets/media";
import type { Media } from "./rows";

const MAX_NAMES = 10;

export function listed(names: string[]): string {
  const rest = names.length - MAX_NAMES;
  return names.slice(0, MAX_NAMES).join(", ") + (rest > 0 ? ` and ${rest} more` : "");
}

interface MatchesProps {
  table: File;
  media: Media;
  onFiles: (files: File[]) => void;
}

export function Matches({ table, media, onFiles }: MatchesProps): JSX.Element {
  const { missing, unused, ambiguous } = media;
  return (
    <>
      {missing.length > 0 && (
        <div class="notice bad row">
          <span>
            {table.name} names {plural(missing.length, "file")} that you have not added: {listed(missing)}.
          </span>
          <button onClick={() => browse({ multiple: true }, onFiles)}>Add the files…</button>
        </div>
      )}
      {unused.length > 0 && <p class="notice warn">No cell of a media column names {listed(unused)}.</p>}
      {ambiguous.length > 0 && (
        <p class="notice warn">
          Cells name {listed(ambiguous)} in several folders, and all get the same file. If the files differ, rename
          them.
        </p>
      )}
    </>
  );
}
