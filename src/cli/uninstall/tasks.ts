import { pbsRemovalScript, pveRemovalScript } from '../../../adapters/proxmox/removal-scripts.ts';
import { endGrantsScript, jumpKeyRemovalScript } from '../../../adapters/ssh/removal-scripts.ts';
import { publicKeyOf } from '../../../adapters/ssh/setup-text.ts';
import { nodeRemovalScript } from '../../../adapters/ssh/setup-upkeep.ts';
import { grantMarker } from '../../../handlers/ssh/grants/key-lines.ts';
import type { ClusterConfig, Config } from '../../config/schema.ts';
import type { AdminSetting } from '../../config/schema-admin.ts';
import type { Grant } from '../../core/store/kept-records.ts';
import { adminLoginTo, type LoginsByNode, loginsToNodes } from '../setup/node-logins.ts';
import { USUAL_SSH_PORT } from '../setup/root-login.ts';

export interface RemovalTask {
  /** This names the cluster or Backup Server. Its tasks share a sudo password. */
  readonly site: string;
  readonly removes: string;
  readonly script: string;
  /** One of these is enough. They are tried in turn. */
  readonly hosts: LoginsByNode;
  readonly withoutRoot?: boolean;
}

export function listGrantTasks(config: Config, grants: readonly Grant[], options: AdminSetting): RemovalTask[] {
  return Object.entries(config.clusters).flatMap(([name, entry]) => {
    const toEnd = grants
      .filter(({ cluster }) => cluster === name)
      .map(({ id, vmid, identity, user, sudo }) => ({ vmid, identity, user, sudo, marker: grantMarker({ id }) }));
    if (toEnd.length === 0) return [];
    const nodes = loginsToMembers(entry, options);
    return [...nodes].map(([node, login]) => ({
      site: `cluster ${name}`,
      removes: `people's access to the guests on ${node}`,
      script: endGrantsScript(toEnd, node, [...nodes.keys()]),
      hosts: new Map([[node, login]]),
    }));
  });
}

export function listBotTasks({ clusters, pbs }: Config, options: AdminSetting): RemovalTask[] {
  const ofServers = Object.entries(pbs).map(([name, entry]) => ({
    site: `Backup Server ${name}`,
    removes: 'the token, and the user bascule@pbs with all its tokens',
    script: pbsRemovalScript(entry.token),
    hosts: loginsToUrls([entry.url], entry, options),
  }));
  const ofClusters = Object.entries(clusters).flatMap(([name, entry]) => listClusterTasks(name, entry, options));
  return [...ofClusters, ...ofServers];
}

function listClusterTasks(name: string, entry: ClusterConfig, options: AdminSetting): RemovalTask[] {
  const site = `cluster ${name}`;
  const members = loginsToMembers(entry, options);
  const tasks: RemovalTask[] = [
    {
      site,
      removes: 'the token, the user bascule@pve with all its tokens, its roles and its webhook',
      script: pveRemovalScript(entry.token),
      hosts: members.size > 0 ? members : loginsToUrls(entry.urls, entry, options),
    },
  ];
  for (const [node, login] of loginsToNodes(entry, options)) {
    const removes = `the node program, accounts and keys on ${node}`;
    tasks.push({ site, removes, script: nodeRemovalScript(), hosts: new Map([[node, login]]) });
  }
  const { jump, key } = entry.shell ?? {};
  if (jump && key !== undefined)
    tasks.push({
      site,
      removes: `the key of the bot in the account ${jump.user} on the jump host ${jump.host}`,
      script: jumpKeyRemovalScript(publicKeyOf(key)),
      hosts: new Map([[jump.host, jump]]),
      withoutRoot: true,
    });
  return tasks;
}

/** A copy host may be a node of another cluster, whose users and guests are not meant. */
const loginsToMembers = (entry: ClusterConfig, options: AdminSetting): LoginsByNode =>
  new Map([...loginsToNodes(entry, options)].filter(([node]) => entry.shell?.nodes[node]));

function loginsToUrls(urls: readonly string[], entry: Pick<ClusterConfig, 'admin' | 'shell'>, options: AdminSetting) {
  const hosts = urls.map((url) => new URL(url).hostname);
  return new Map(hosts.map((host) => [host, adminLoginTo({ host, port: USUAL_SSH_PORT }, entry, options)]));
}
