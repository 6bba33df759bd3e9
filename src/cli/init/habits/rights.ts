import {
  type CommandWithPrivileges,
  findLackingPrivileges,
  hasPrivilegesOnRequest,
} from '../../../../adapters/proxmox/command-privileges.ts';
import { grantPrivilegeLine } from '../../../../adapters/proxmox/missing-privileges.ts';
import { AGENTS_ROLE } from '../../../../adapters/proxmox/roles.ts';
import { checkNetworkRights } from '../../../../handlers/guest/placement/network.ts';
import { commands } from '../../../../handlers/index.ts';
import type { ClusterConfig } from '../../../config/schema.ts';
import type { ClusterConnection, ClusterReader } from '../../../core/cluster/cluster.ts';
import {
  PRIVILEGES_IF_REPLICATED,
  withoutReplicationPrivileges,
  withPrivilegesOfSite,
} from '../../../core/operations/privileges.ts';
import { hasPrivilegeOnPath } from '../../../core/pve/token-privileges.ts';
import { listFirstNames } from '../../../core/text/format.ts';
import { explainInitError } from '../proxmox-questions.ts';
import { hostOfUrl } from '../root-scripts.ts';
import type { Prompter, RootScripts } from '../types.ts';

/** These facts about a site decide which rights its token for changes gets. */
export interface RightsForHabits {
  readonly replicates: boolean;
  readonly isSingleNode: boolean;
  /** The vnet of new containers. The usual roles cover only the bridges of the nodes. */
  readonly vnet?: { readonly name: string; readonly zone: string; readonly tag?: number };
}

const pathOfVnet = ({ name, zone }: NonNullable<RightsForHabits['vnet']>) => `/sdn/zones/${zone}/${name}` as const;

/** The set-up block adds up what commands need, so the vnet is given to it as one more need of `ct create`. */
export function commandNeedsOf({ isSingleNode, vnet }: RightsForHabits): readonly CommandWithPrivileges[] {
  const usual = isSingleNode ? commands.map(withoutReplicationPrivileges) : commands;
  // The names go into a root shell, and Proxmox allows only letters and digits in them.
  if (!vnet || !/^[\w-]+$/.test(`${vnet.zone}${vnet.name}`)) return usual;
  return [...usual, { name: 'ct create', privileges: [{ path: pathOfVnet(vnet), privileges: ['SDN.Use'] }] }];
}

/** Returns the lines for a root shell that give the token what it lacks for the habits. */
export async function findMissingGrants(connection: ClusterConnection, { replicates, vnet }: RightsForHabits) {
  const reader = connection.reader();
  const [{ major }, rights] = await Promise.all([reader.version(), reader.permissions()]);
  const token = reader.tokenId ?? '';
  const replication = [{ name: 'ct create', privileges: PRIVILEGES_IF_REPLICATED }];
  const lines = findLackingPrivileges(rights, replication, major, replicates).flatMap(({ path, privilege }) => [
    `# ${WHAT_A_RIGHT_ALLOWS[privilege] ?? privilege}`,
    grantPrivilegeLine(path, [privilege], token, rights),
  ]);
  if (!vnet) return lines;
  const card = { name: 'eth0', bridge: vnet.name, tag: vnet.tag };
  const zones = new Map([[vnet.name, vnet.zone]]);
  if (checkNetworkRights([card], { rights, zones, listed: [] }).length === 0) return lines;
  return [
    ...lines,
    `# Allows connecting guests to ${vnet.name}.`,
    grantPrivilegeLine(pathOfVnet(vnet), ['SDN.Use'], token),
  ];
}

/** Returns the lines that give a token what a new one would get. One that is limited to some guests is left alone. */
export async function findUsualGrants(reader: ClusterReader, { house }: ClusterConfig): Promise<readonly string[]> {
  const [{ major }, rights, { members }] = await Promise.all([
    reader.version(),
    reader.permissions(),
    reader.membership(),
  ]);
  if (!hasPrivilegeOnPath(rights, '/vms', 'VM.PowerMgmt')) return [];
  const needs = commandNeedsOf({ isSingleNode: members.length === 1, replicates: true })
    .filter((command) => !hasPrivilegesOnRequest(command))
    .map((command) => withPrivilegesOfSite(command, house.vm));
  needs.push({ name: 'disk space in VMs', privileges: [{ ...AGENTS_ROLE, path: '/vms', only: 9 }] });
  return findLackingPrivileges(rights, needs, major).flatMap(({ path, privilege, commands: names }) => [
    `# ${WHAT_A_RIGHT_ALLOWS[privilege] ?? `For ${listFirstNames(names, 4)}.`}`,
    grantPrivilegeLine(path, [privilege], reader.tokenId ?? '', rights),
  ]);
}

const WHAT_A_RIGHT_ALLOWS: Readonly<Record<string, string>> = {
  'VM.Replicate': 'Allows adding, changing and removing replication jobs.',
  'Datastore.Allocate':
    'Proxmox VE 8 wants this for replication. It also allows changing and removing storages and all on them.',
};

/** Runs or shows the lines that give the token more, until it lacks nothing. `name` keeps the saved answers apart. */
export async function offerGrants(
  prompter: Prompter,
  name: string,
  findLines: () => Promise<readonly string[]>,
  { urls: [url = ''] }: Pick<ClusterConfig, 'urls'>,
  rootScripts: RootScripts | undefined,
): Promise<void> {
  const lines = (await findLines()).join('\n');
  if (lines === '') return;
  const verify = async () => {
    try {
      const isGranted = (await findLines()).length === 0;
      return isGranted ? undefined : 'The token still lacks it. Did the lines print an error?';
    } catch (error) {
      return explainInitError(error);
    }
  };
  const offered = await rootScripts?.offer(prompter, {
    name: `grant-${name}-rights`,
    help: `\nFor that, the token needs more. This script adds it:\n\n${lines}`,
    script: `{\n${lines}\n} </dev/null\n`,
    hosts: hostOfUrl(url),
    canBeSkipped: true,
    verify,
  });
  if (offered && offered.answer !== 'no') return;
  prompter.say(`\nFor that, the token needs more. Paste this into a root shell of any node:\n\n${lines}`);
  await prompter.text({
    name: `${name}-rights`,
    asks: 'Type done, or skip to leave it for later',
    initial: 'done',
    check: async (text) => (/^(skip|later|no?)$/i.test(text) ? undefined : verify()),
  });
}
