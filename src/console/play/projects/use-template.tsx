/** Shows the API call that renders the open project. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { apiKey } from "../../shared/api";
import { Alert, CopyButton, Dialog } from "../../shared/components";
import { useAction } from "../../shared/hooks";
import { type Variable, asText } from "../document/composition";
import { without } from "../document/values";
import { checked } from "../state/preview";
import * as store from "../state/store";
import * as ui from "../state/ui";
import { Segments } from "../widgets/panes";
import { type Call, LANGUAGES, type Language, codeOf, filledIn } from "./calls";
import { Conflict, NameForm } from "./dialogs";
import { save } from "./versions";

const KINDS = ["One video", "A batch", "Without a project"] as const;
type Kind = (typeof KINDS)[number];

function callOf(kind: Kind, id: string, omitted: string[]): Call {
  const composition = store.written.value ?? {};
  const values = without(filledIn(composition, store.values.value), omitted);
  const shared = { server: new URL(".", location.href).href.slice(0, -1), needsKey: apiKey() !== "" };
  if (kind === "A batch")
    return {
      ...shared,
      resource: "batches",
      path: "/v1/batches",
      body: { project_id: id, rows: [values] },
      file: "videos.zip",
    };
  const file = `output.${checked.value?.expanded?.output_format ?? "mp4"}`;
  const body = store.template.value ? { values } : {};
  if (kind === "One video") return { ...shared, resource: "renders", path: `/v1/projects/${id}/renders`, body, file };
  return { ...shared, resource: "renders", path: "/v1/renders", body: { ...composition, ...body }, file };
}

function Variables({ variables }: { variables: [string, Variable | null][] }): JSX.Element {
  if (!variables.length) return <p class="muted">This design has no variables. {"{ }"} beside a field makes one.</p>;
  return (
    <dl class="declarations" aria-label="Variables">
      {variables.map(([name, variable]) => (
        <div>
          <dt>
            <code>{name}</code>
          </dt>
          <dd class="muted">
            {asText(variable?.type)}, {variable?.default === undefined ? "required" : "optional"}.{" "}
            {asText(variable?.description)}
          </dd>
        </div>
      ))}
    </dl>
  );
}

export function UseTemplate(): JSX.Element {
  const [kind, setKind] = useState<Kind>("One video");
  const [language, setLanguage] = useState<Language>("curl");
  const [usesDefaults, setUsesDefaults] = useState(false);
  const action = useAction();
  const { project } = store.origin.value;
  const needsProject = kind !== "Without a project";
  const variables = Object.entries(store.template.value?.variables ?? {});
  const optional = variables.filter(([, variable]) => variable?.default !== undefined).map(([name]) => name);
  const call = callOf(kind, project?.id ?? "", needsProject && usesDefaults ? optional : []);
  const code = project || !needsProject ? codeOf(language, call) : "";
  const error = checked.value?.diagnostics.find(({ severity }) => severity === "error");
  return (
    <Dialog title="Use template" onClose={ui.closeDialog}>
      <div class="row">
        <Segments label="Call" options={KINDS} value={kind} onChange={setKind} />
        <span class="grow" />
        <Segments label="Language" options={LANGUAGES} value={language} onChange={setLanguage} />
      </div>
      <Conflict />
      <Alert error={action.error} />
      {error && (
        <p class="notice bad">
          This call fails until you correct <code>{error.source}</code>: {error.message}
        </p>
      )}
      {needsProject && !project && (
        <>
          <p>Save the design as a project. Your application then sends only the project's ID and the values.</p>
          <NameForm initial={store.title.value} label="Save and show the call" onSubmit={save} />
        </>
      )}
      {needsProject && project && store.isUnsaved.value && (
        <div class="notice warn row">
          <span class="grow">The call renders version {project.version}, without your unsaved changes.</span>
          <button class="primary" disabled={action.isBusy} onClick={() => action.run(save)}>
            Save
          </button>
        </div>
      )}
      {code && (
        <>
          <div class="row">
            {needsProject && project && (
              <>
                Project <code>{project.id}</code> <CopyButton label="Copy ID" text={project.id} />
              </>
            )}
            <span class="grow" />
            <CopyButton label="Copy the call" text={code} />
          </div>
          {needsProject && optional.length > 0 && (
            <label class="row">
              <input type="checkbox" checked={usesDefaults} onChange={() => setUsesDefaults(!usesDefaults)} />
              Leave out optional values, so that the call follows changes of their defaults
            </label>
          )}
          <pre class="call" role="region" aria-label="Code" tabIndex={0}>
            {code}
          </pre>
          <p class="muted">
            {kind === "A batch" && "Add an object to rows for each video. "}
            {needsProject && "The call renders the project's newest version. "}
            {call.needsKey && "Set FRAMELANE_API_KEY to your key. "}
            {language === "JavaScript" && "Run it as an .mjs file with Node.js."}
            {language === "curl" && (
              <>
                With the response's ID, <code>GET /v1/{call.resource}/ID?wait=60</code> waits for the result, and{" "}
                <code>GET /v1/{call.resource}/ID/download</code> redirects to the file.
              </>
            )}
          </p>
          <Variables variables={variables} />
        </>
      )}
    </Dialog>
  );
}
