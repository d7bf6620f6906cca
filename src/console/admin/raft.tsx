import type { JSX } from "preact";
import { Badge } from "../shared/components";
import { plural } from "../shared/format";
import type { Resource } from "../shared/hooks";
import { Loaded, Stat, Table } from "./layout";
import type { RaftMember, Raft } from "../shared/api";

/** Shown on every page while the cluster needs attention. */
export function QuorumBanner({ raft: { data, error } }: { raft: Resource<Raft> }): JSX.Element | null {
  const down = data?.voters.filter((voter) => !voter.reachable).map((voter) => voter.address) ?? [];
  if (error)
    return (
      <p class="notice bad" role="alert">
        {error.message} This page may be out of date; retrying.
      </p>
    );
  if (!data || (data.has_quorum && down.length === 0)) return null;
  const unreachable = down.length > 0 && `${plural(down.length, "coordinator")} unreachable: ${down.join(", ")}`;
  if (data.has_quorum)
    return (
      <p class="notice warn" role="alert">
        {unreachable}
      </p>
    );
  const missing = majority(data) - (data.voters.length - down.length);
  return (
    <div class="notice bad" role="alert">
      <p>
        <strong>No quorum:</strong> renders are neither accepted nor scheduled, and changes are disabled. The pages show
        this server's last copy of the state.
      </p>
      <p>
        {unreachable && `${unreachable}. `}
        {missing > 0
          ? `Start or reconnect ${missing} of them, and work resumes. If their disks are lost, see the runbooks in the manual's page on clusters.`
          : "A majority responds, but has no leader. If this lasts, check the network between the coordinators, and their logs."}
      </p>
    </div>
  );
}

function majority({ voters }: Raft): number {
  return Math.floor(voters.length / 2) + 1;
}

/** Shown on every page while the coordinators' settings differ. */
export function SettingsBanner({ raft: { data } }: { raft: Resource<Raft> }): JSX.Element | null {
  const names = data?.differing_settings?.map((setting) => setting.name) ?? [];
  if (names.length === 0) return null;
  return (
    <p class="notice warn" role="status">
      Settings differ between coordinators: {names.join(", ")}. The longest retention applies. The Raft page has the
      values.
    </p>
  );
}

export function QuorumStat({ raft }: { raft: Raft }): JSX.Element {
  const up = raft.voters.filter((voter) => voter.reachable).length;
  const [tone, text] = !raft.has_quorum
    ? ["bad", "Lost"]
    : up < raft.voters.length
      ? ["warn", "Degraded"]
      : ["good", "Healthy"];
  const margin = raft.has_quorum ? `tolerates ${plural(raft.failure_tolerance, "failure")}` : `needs ${majority(raft)}`;
  return (
    <Stat label="Quorum" note={`${up} of ${raft.voters.length} up, ${margin}`}>
      <span class={tone}>{text}</span>
    </Stat>
  );
}

function role(raft: Raft, member: RaftMember): string {
  if (raft.learners.includes(member)) return "learner";
  if (!raft.has_quorum) return "voter";
  return member.id === raft.leader_id ? "leader" : "follower";
}

export function RaftGroup({ raft }: { raft: Resource<Raft> }): JSX.Element {
  return (
    <Loaded resource={raft}>
      {(group) => (
        <>
          <div class="stats">
            <QuorumStat raft={group} />
            <Stat label="Term" note={`Cluster ${group.cluster_id}`}>
              {group.term}
            </Stat>
            <Stat label="Applied index">{group.applied_index.toLocaleString()}</Stat>
          </div>
          <Table
            rows={[...group.voters, ...group.learners]}
            empty="The group has no members."
            columns={{
              Member: (member) => <code>{member.id}</code>,
              Address: (member) => member.address,
              Role: (member) => <Badge state={role(group, member)} />,
              Health: (member) => <Badge state={member.reachable ? "reachable" : "unreachable"} />,
              "Lag (log entries)": (member) => (member.reachable ? member.lag : null) ?? "unknown",
            }}
          />
          {!!group.differing_settings?.length && (
            <Table
              rows={group.differing_settings.map((setting) => ({ id: setting.name, ...setting }))}
              empty=""
              columns={{
                "Differing setting": (setting) => <code>{setting.name}</code>,
                Values: (setting) => setting.values.map(({ address, value }) => `${value} on ${address}`).join(", "),
              }}
            />
          )}
        </>
      )}
    </Loaded>
  );
}
