/** Disables the controls that a read-only admin key cannot use. The server enforces the scope. */
import { type ComponentChildren, type JSX, createContext } from "preact";
import { useContext } from "preact/hooks";
import { type KeyList, apiKey } from "../shared/api";
import { usePoll } from "../shared/hooks";

export const ReadOnly = createContext(false);

/** Finds the session's key by its hint, which two keys may share. */
export function useHasReadOnlyKey(): boolean {
  const secret = apiKey();
  const keys = usePoll<KeyList>(secret ? "admin/v1/keys" : undefined, () => true);
  const candidates = keys.data?.data.filter(({ hint }) => hint === `fla_…${secret.slice(-4)}`) ?? [];
  return candidates.length > 0 && candidates.every(({ scope }) => scope === "read");
}

/** Controls that change something on the server. */
export function Controls({ children }: { children: ComponentChildren }): JSX.Element {
  return (
    <fieldset class="controls" role="none" disabled={useContext(ReadOnly)}>
      {children}
    </fieldset>
  );
}
