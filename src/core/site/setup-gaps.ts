import type { ClusterConnection, ClusterReader } from '../cluster/cluster.ts';
import { ClusterStatusRow } from '../pve/answers/cluster.ts';
import { hasPrivilegeOnPath } from '../pve/token-privileges.ts';
import { listFirstNames } from '../text/format.ts';
import { naturalOrder } from '../text/order.ts';
import type { RightsTable } from './monitoring-rights.ts';

/** A site outgrows the config and the token that `init` made. Monitoring, `doctor` and `init` share this comparison. */

export interface SetupGap {
  /** Its entry for `systems.ignore`, with which a site accepts it. */
  readonly key: string;
  readonly says: string;
}

export const SETUP_KEYS = {
  addresses: 'setup/addresses',
  rights: 'setup/rights',
  ssh: 'setup/ssh',
  balancer: 'setup/balancer',
} as const;

interface ClusterSetup {
  readonly readonly: boolean;
  /** What monitoring last read of the token. Only if that leaves a doubt are the rights read afresh. */
  readonly rights?: RightsTable;
  readonly shell?: { readonly nodes: object } | undefined;
}

export const hostnameOf = (url: string): string => new URL(url).hostname.replace(/^\[|\]$/g, '');

/** Asks each address which node it leads to. `formerHosts` are addresses that members are known to have had. */
export async function surveyAddresses(
  connection: ClusterConnection,
  formerHosts?: Set<string>,
  probes: 'all' | 'suspected' = 'all',
) {
  const balanced = await connection.balancedAddresses(probes);
  const answers = await connection.observeAllNodes('/cluster/status');
  const views = answers.flatMap(({ data }) =>
    Array.isArray(data) ? [data.flatMap((row) => ClusterStatusRow.safeParse(row).data ?? [])] : [],
  );
  const withQuorum = views.find((rows) => rows.every(({ type, quorate }) => type !== 'cluster' || quorate));
  const members = (withQuorum ?? views[0] ?? [])
    .flatMap(({ type, name, ip, online }) => (type === 'node' && name ? { name, ip, online } : []))
    .sort((a, b) => naturalOrder(a.name, b.name));
  const addresses = answers.map(({ status, via, url = '' }) => {
    if (status !== 0) return { url, node: via, isAnswering: status === 200 };
    // A member whose API hangs still has its address, and that fault has an alert of its own.
    const owner = members.find(({ ip }) => ip === hostnameOf(url))?.name;
    return { url, node: owner ?? (formerHosts?.has(hostnameOf(url)) ? undefined : via), isAnswering: false };
  });
  const own = addresses.filter(({ url }) => !balanced.has(url));
  const withoutAddress = members.filter(({ name }) => !own.some(({ node }) => node === name));
  return { members, quorate: withQuorum !== undefined, addresses, withoutAddress, balanced };
}

export const describeBalancedAddress = (url: string, nodes: readonly string[]): string =>
  `${url} leads to several nodes at once (${listFirstNames(nodes, 3)}), like a load balancer. Bascule has to know which node answers`;

export type AddressSurvey = Awaited<ReturnType<typeof surveyAddresses>>;

export const nodesWithoutLogin = ({ members }: AddressSurvey, { shell }: ClusterSetup): string[] =>
  members.flatMap(({ name, online }) => (shell && online && !Object.hasOwn(shell.nodes, name) ? name : []));

/** Lists what the bot would lack if one node failed. Two addresses are enough for that. */
export async function findSetupGaps(connection: ClusterConnection, survey: AddressSurvey, setup: ClusterSetup) {
  const { members, withoutAddress } = survey;
  const gaps: SetupGap[] = [];
  for (const [url, nodes] of survey.balanced)
    gaps.push({
      key: SETUP_KEYS.balancer,
      says: `${describeBalancedAddress(url, nodes)}: once the config has the nodes’ own addresses, remove this one from urls`,
    });
  const [only, second] = members.filter((member) => !withoutAddress.includes(member));
  const unknown = withoutAddress.filter(({ online }) => online).map(({ name }) => name);
  if (only && !second && unknown.length > 0)
    gaps.push({
      key: SETUP_KEYS.addresses,
      says: `Bascule has no address for ${listFirstNames(unknown, 3)}. If ${only.name} fails, it cannot reach the cluster`,
    });
  if (setup.readonly) return gaps;
  for (const node of nodesWithoutLogin(survey, setup))
    gaps.push({
      key: `${SETUP_KEYS.ssh}/${node}`,
      says: `Bascule has no node account on ${node}, so it cannot recover guests there`,
    });
  const known = setup.rights && Object.values(setup.rights).flatMap(Object.keys);
  const isInDoubt = !known || (known.includes('VM.PowerMgmt') && !known.includes('VM.Replicate'));
  const privilege = members.length > 1 && isInDoubt ? await findLackingRecoveryRight(connection.reader()) : undefined;
  if (privilege)
    gaps.push({
      key: SETUP_KEYS.rights,
      says: `Bascule’s token lacks ${privilege}, so it cannot recover guests from their replicas`,
    });
  return gaps;
}

/** A recovery disables the guest's replication. A token that may start no guest was never meant to recover one. */
async function findLackingRecoveryRight(reader: ClusterReader): Promise<string | undefined> {
  const [{ major }, rights] = await Promise.all([reader.version(), reader.permissions()]);
  const holds = (privilege: string) => [...rights.values()].some((held) => held.has(privilege));
  const mayReplicate =
    major >= 9 ? holds('VM.Replicate') : hasPrivilegeOnPath(rights, '/storage', 'Datastore.Allocate');
  if (mayReplicate || !holds('VM.PowerMgmt') || (await reader.replicationJobs()).length === 0) return undefined;
  return major >= 9 ? 'VM.Replicate' : 'Datastore.Allocate';
}
