import { span } from '../../../../core/text/format.ts';
import { someOf } from '../../guest-names.ts';
import type { Concerning } from '../concerned.ts';
import type { Scene } from '../system.ts';
import type { End, NodeTunnel } from './ends.ts';
import { LARGE, PROGRAMS, type VpnMemory } from './memory.ts';
import { type Mesh, pairName } from './meshes.ts';

/** `brief`: for `system list`. */
export type VpnTrouble = Concerning & { readonly brief: string };

/** Seconds: a server keeps a lost client for four minutes, and clients try the next server meanwhile. */
const PATIENCE = 300;

const distinct = (names: readonly string[]) => [...new Set(names)];
const latest = (times: readonly number[]) => times.reduce((a, b) => Math.max(a, b));
const earliest = (times: readonly number[]) => times.reduce((a, b) => Math.min(a, b));
const called = ({ program, name, node }: NodeTunnel) => `${PROGRAMS[program]} ${name} on ${node}`;
const quoted = (word: string) => (/^[\w@.-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`);
const lookAt = ({ program, runs, unit }: NodeTunnel) =>
  program === 'wireguard' && runs ? 'wg show' : `journalctl -n 30 -u ${quoted(unit)}`;

/** A tunnel is down since its first end said so; a cut began when its last tunnel went. */
function timesOf(broken: readonly End[]) {
  const links = [...Map.groupBy(broken, pairName).values()];
  return {
    since: latest(links.map((ends) => earliest(ends.map(({ peer }) => peer.down!.since)))),
    seenAt: latest(broken.map(({ peer }) => peer.down!.at)),
  };
}

export const meshKey = ({ nodes }: Mesh): string => `vpn/between/${nodes[0] ?? ''}`;

/** One trouble, however many ends see it. */
export function meshTrouble(mesh: Mesh, memory: VpnMemory, scene: Scene): VpnTrouble | undefined {
  const { nodes, parts, broken, ends } = mesh;
  const key = meshKey(mesh);
  const isSplit = parts.length > 1;
  if (!isSplit && broken.length === 0) return undefined;
  if (isSplit) memory.splitAt[key] = scene.at;
  const isRecent = (at?: number) => at !== undefined && scene.at - at < PATIENCE;
  // A node that is gone has an alert of its own; after a cut the tunnels come back one by one.
  const living = parts.filter((part) => part.some((node) => !isRecent(memory.awayAt[node])));
  const isExplained = isSplit ? living.length < 2 : isRecent(memory.splitAt[key]);
  const times = broken.length > 0 ? timesOf(broken) : { seenAt: latest(ends.map(({ tunnel }) => tunnel.at)) };
  const dead = broken.find(({ tunnel }) => !tunnel.runs)?.tunnel;
  const said = isSplit ? split(mesh, scene) : detour(broken);
  return {
    ...said,
    ...times,
    key,
    about: [...nodes, ...lastingPairs(mesh)],
    means: [...said.means, ...(dead ? [`${called(dead)} does not run.`] : []), ...silence(times)],
    next: dead ? `read the log of ${called(dead)}, then start it.` : said.next,
    commands: [lookAt(dead ?? (broken[0] ?? ends[0]!).tunnel)],
    after: isExplained ? 'shown' : PATIENCE,
    subject: `VPN of ${someOf(nodes, 3)}`,
    over: `VPN connects ${someOf(nodes, 3)} again`,
    nature: 'wire',
  };
}

/** A client of OpenVPN may come back to another server, and of a large mesh only some pairs are kept. */
function lastingPairs({ nodes, broken }: Mesh): string[] {
  return nodes.length > LARGE ? [] : broken.filter(({ tunnel }) => tunnel.program === 'wireguard').map(pairName);
}

/** Whether each of these nodes and pairs is at a tunnel that is proved to work. */
export function areConnected(about: readonly string[], ends: readonly End[]): boolean {
  const up = ends.filter(({ peer }) => peer.state === 'up');
  const connected = new Set(up.flatMap((end) => [end.tunnel.node, end.name, pairName(end)]));
  return up.length > 0 && about.every((one) => connected.has(one));
}

const silence = ({ since, seenAt }: { since?: number; seenAt: number }) =>
  since !== undefined && seenAt - since >= 60 ? [`No contact for ${span(seenAt - since)}.`] : [];

function split({ parts, ends }: Mesh, { world }: Scene) {
  const nameOf = (part: readonly string[]) =>
    world.limits.sites.find(
      ({ nodes }) => part.length > 1 && nodes.length === part.length && nodes.toSorted().join() === part.join(),
    )?.name ?? someOf(part, 3);
  const main = parts[0]!;
  const rest = parts.slice(1).flat();
  const clients = ends.filter(({ tunnel }) => tunnel.role === 'client');
  const isSettled = clients.some(({ tries }) => tries.length > 1) && clients.every(({ peer }) => peer.state === 'up');
  const isAlone = rest.length === 1;
  const away = someOf(
    parts.flat().filter((node) => world.nodes[node]?.online === false),
    3,
  );
  const check = away ? `check power and network of ${away}.` : `check the line and the firewall of ${nameOf(rest)}.`;
  return {
    severity: 'critical',
    brief: isAlone ? '1 node CUT OFF' : `SPLIT in ${parts.length} parts`,
    title: `VPN ${isAlone ? 'CUT' : 'SPLIT'}: ${nameOf(rest)} cannot reach ${nameOf(main)}`,
    means: [
      'Nothing that uses the VPN gets from one side to the other.',
      away
        ? `The cluster does not reach ${away} either.`
        : 'Storage, backups and Kubernetes that need it may stand still.',
      ...(isAlone
        ? []
        : [
            `Sides: ${someOf(
              parts.map((part) => `(${someOf(part, 4)})`),
              4,
            )}.`,
          ]),
      ...(isSettled
        ? ['Every client is connected. One that has moved to a spare server does not come back by itself.']
        : []),
    ],
    next: isSettled && !away ? 'when the first server runs, restart the OpenVPN clients.' : check,
    nodes: rest,
    parts: rest,
  } as const;
}

function detour(broken: readonly End[]) {
  const pairs = distinct(broken.map(pairName)).sort();
  return {
    severity: 'warning',
    brief: pairs.length > 1 ? 'Tunnels DOWN' : 'Tunnel DOWN',
    title: `VPN tunnel DOWN: ${someOf(pairs, 3)}`,
    means: ['Other tunnels still join these nodes. Traffic takes them only if your routing does that.'],
    next: 'check the line and the firewall between them.',
    nodes: distinct(broken.flatMap(({ tunnel, to }) => [tunnel.node, to ?? tunnel.node])),
    parts: pairs,
  } as const;
}

/** Of all the ends that lead to one peer outside the cluster. */
export function peerTrouble(name: string, ends: readonly End[]): VpnTrouble | undefined {
  const isReached = ends.some(({ peer }) => peer.state === 'up');
  const broken = ends.filter(({ peer, tunnel }) => peer.down && !(isReached && tunnel.role === 'server'));
  if (broken.length === 0) return undefined;
  const nodes = distinct(broken.map(({ tunnel }) => tunnel.node));
  const times = timesOf(broken);
  return {
    ...times,
    key: `vpn/peer/${name}`,
    severity: isReached ? 'warning' : 'error',
    brief: 'Peer UNREACHABLE',
    title: `VPN peer UNREACHABLE: ${name}`,
    means: [
      `${someOf(nodes, 4)} cannot reach it, or what is behind it.${isReached ? ' Other tunnels to it work.' : ''}`,
      ...silence(times),
    ],
    next: `check that ${name} runs, then the line to it.`,
    commands: [lookAt(broken[0]!.tunnel)],
    nodes,
    parts: nodes,
    // Who calls in may come back to another node.
    about: broken.filter(({ tunnel }) => tunnel.role !== 'server').map(({ tunnel }) => tunnel.node),
    after: broken.some(({ tunnel }) => tunnel.runs) ? PATIENCE : 'shown',
    subject: `VPN peer ${name}`,
    over: `VPN peer ${name} is connected again`,
    nature: 'wire',
  };
}

export function deadTrouble(tunnel: NodeTunnel, cutOff: readonly string[], isToldAsCause: boolean): VpnTrouble {
  const subject = called(tunnel);
  return {
    key: tunnel.key,
    severity: cutOff.length > 0 ? 'error' : 'warning',
    brief: `${PROGRAMS[tunnel.program]} STOPPED`,
    title: `VPN STOPPED: ${subject}`,
    means: [
      cutOff.length > 0 ? `Not reached from ${tunnel.node}: ${someOf(cutOff, 4)}.` : 'Nobody can connect through it.',
    ],
    next: 'read its log, then start it. If it is no longer needed, remove its config.',
    commands: [lookAt(tunnel)],
    nodes: [tunnel.node],
    seenAt: tunnel.at,
    after: isToldAsCause ? 'shown' : PATIENCE,
    subject,
    over: `${subject} runs again`,
  };
}
