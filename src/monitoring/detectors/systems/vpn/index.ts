import type { Table } from '../../../../core/card.ts';
import { count, span } from '../../../../core/text/format.ts';
import { someOf } from '../../guest-names.ts';
import { concernedAfter } from '../concerned.ts';
import { isIgnored } from '../detector.ts';
import { askNodes, nodeQuestion, unread } from '../readings.ts';
import type { Judged, Scene, System } from '../system.ts';
import { answersOf, type End, endsOf, isOutside, type NodeTunnel, tunnelsOf } from './ends.ts';
import { PROGRAMS, type Program, seeTunnels, type VpnMemory } from './memory.ts';
import { type Mesh, meshesOf, pairName } from './meshes.ts';
import { areConnected, deadTrouble, meshKey, meshTrouble, peerTrouble, type VpnTrouble } from './troubles.ts';

const programs = Object.keys(PROGRAMS) as Program[];

function judge(memory: VpnMemory, scene: Scene): Judged | undefined {
  const answers = answersOf(memory, scene);
  const tunnels = tunnelsOf(answers, scene);
  // A node that cannot be asked at all shows no VPN; a program that fails on it does.
  const fails = programs.some((one) => Object.values(memory[one]).some(({ failed }) => failed && failed.status >= 500));
  const { concerned = {} } = memory;
  memory.concerned = {};
  if (tunnels.length === 0 && !fails) return undefined;
  for (const [node, { online }] of Object.entries(scene.world.nodes)) if (!online) memory.awayAt[node] = scene.at;
  const ends = endsOf(tunnels, answers, memory, scene);
  const meshes = meshesOf(ends);
  const outside = ends.filter((end) => isOutside(end) && end.peer.fixed);
  const troubles = troublesOf(tunnels, meshes, outside, memory, scene).filter(({ key }) => !isIgnored(key, scene));
  const unknown = [
    ...programs.flatMap((one) => unread(PROGRAMS[one], memory[one], scene)),
    ...[...Map.groupBy(tunnels, (one) => one.unread)].flatMap(([why, same]) => (why ? `${named(same)}: ${why}` : [])),
  ];
  const shown = [
    ...meshes.flatMap((mesh) => [...mesh.broken, ...mesh.ends.filter(({ to, peer }) => to && !peer.down)]),
    ...outside,
  ];
  const table = tableOf(shown, scene);
  const visitors = ends.filter((end) => isOutside(end) && !end.peer.fixed && end.peer.state === 'up').length;
  const calm =
    unknown.length === 0
      ? `OK on ${count(new Set(tunnels.map(({ node }) => node)).size, 'node')}`
      : `${ends.length > 0 ? 'partly ' : ''}UNKNOWN`;
  memory.concerned = concernedAfter(concerned, troubles);
  return {
    state: troubles[0]?.brief ?? calm,
    seenAt: tunnels.reduce((oldest, { at }) => Math.min(oldest, at), scene.at),
    troubles,
    isWell(key) {
      if (tunnels.some((tunnel) => tunnel.key === key && tunnel.runs)) return true;
      const mesh = meshes.find((one) => meshKey(one) === key);
      return areConnected(concerned[key] ?? [], mesh?.ends ?? ends.filter(({ name }) => key === `vpn/peer/${name}`));
    },
    unknown,
    lines: [
      ...meshes.filter(({ parts }) => parts.length === 1).map(({ nodes }) => `Connected: ${someOf(nodes, 6)}.`),
      ...(visitors > 0 ? [`Also connected, and free to leave: ${count(visitors, 'client')}.`] : []),
    ],
    ...(table.rows.length > 0 ? { table } : {}),
    advice: adviceOf(ends),
    recovery: recoveryOf(tunnels),
  };
}

const named = (tunnels: readonly NodeTunnel[]) =>
  someOf(
    tunnels.map(({ name, node }) => `${name} on ${node}`),
    3,
  );

function troublesOf(
  tunnels: readonly NodeTunnel[],
  meshes: readonly Mesh[],
  outside: readonly End[],
  memory: VpnMemory,
  scene: Scene,
): VpnTrouble[] {
  const cuts = meshes.map((mesh) => ({ mesh, trouble: meshTrouble(mesh, memory, scene) }));
  const posted = cuts.filter(({ trouble }) => trouble && trouble.after !== 'shown' && !isIgnored(trouble.key, scene));
  const causes = new Set(posted.flatMap(({ mesh }) => mesh.broken.map(({ tunnel }) => tunnel)));
  const behind = Map.groupBy(outside, ({ tunnel }) => tunnel);
  return [
    ...cuts.flatMap(({ trouble }) => trouble ?? []),
    ...tunnels
      .filter(({ runs }) => !runs)
      .map((one) => deadTrouble(one, behind.get(one)?.map(({ name }) => name) ?? [], causes.has(one))),
    ...[...Map.groupBy(outside, ({ name }) => name)].flatMap(([name, ends]) => peerTrouble(name, ends) ?? []),
  ];
}

function tableOf(ends: readonly End[], { at }: Scene): Table {
  const links = [...Map.groupBy(ends, pairName)].map(([name, both]) => ({
    name,
    down: both.find(({ peer }) => peer.down)?.peer.down,
    calm: both.some(({ peer }) => peer.state === 'up') ? 'up' : 'idle',
  }));
  return {
    columns: ['Tunnel', 'State'],
    rows: links
      .sort((a, b) => Number(!a.down) - Number(!b.down))
      .map(({ name, down, calm }) => [name, down ? `DOWN ${span(at - down.since)}` : calm]),
  };
}

function adviceOf(ends: readonly End[]) {
  const proved = new Set(ends.filter(({ peer }) => peer.state !== 'idle').map(pairName));
  const idle = ends.filter((end) => (end.to || end.peer.fixed) && !proved.has(pairName(end)));
  return [...Map.groupBy(new Set(idle.map(({ tunnel }) => tunnel)), ({ program }) => program)].map(
    ([program, same]) => ({
      key: `vpn/idle/${program}`,
      says: `A cut may go unnoticed: ${PROGRAMS[program]} ${named(same)}.`,
      next:
        program === 'wireguard'
          ? 'set PersistentKeepalive = 25 for its peers.'
          : 'give it keepalive and a management socket.',
    }),
  );
}

function recoveryOf(tunnels: readonly NodeTunnel[]): string[] {
  const hasSpare = tunnels.some(({ peers }) => peers.some(({ hosts = [] }) => hosts.length > 1));
  return [
    ...[...Map.groupBy(tunnels, ({ unit }) => unit)].map(
      ([unit, same]) =>
        `Start ${unit} on ${someOf(
          same.map(({ node }) => node),
          6,
        )} before what uses the VPN.`,
    ),
    ...(hasSpare ? ['When the first OpenVPN server is back, restart the clients: they stay with the spare one.'] : []),
  ];
}

export const vpnSystem: System<VpnMemory> = {
  system: 'vpn',
  title: 'VPN',
  kinds: { bad: 'vpn-trouble', ok: 'vpn-ok' },
  blank: { openvpn: {}, wireguard: {}, awayAt: {}, splitAt: {} },
  asks: (memory, scene) => programs.flatMap((one) => askNodes(one, memory[one], scene)),
  wants: (endpoint) => Object.hasOwn(PROGRAMS, nodeQuestion(endpoint)?.question ?? ''),
  see: seeTunnels,
  judge,
};
