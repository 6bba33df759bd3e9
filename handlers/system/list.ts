import { defineCommand } from '../../src/core/command.ts';
import { orderLine } from '../../src/core/keep-off.ts';
import { SYSTEM_NAMES } from '../../src/core/systems.ts';
import { count } from '../../src/core/text/format.ts';
import { SYSTEMS } from './parts/names.ts';
import { notLooked, type Standing, standings, TONES } from './parts/standing.ts';

const MAX_BUTTONS = 5;

export const systemList = defineCommand({
  name: 'system list',
  summary: 'What the guests stand on, a line for each: Ceph, SAN, network, VPN, storage, Kubernetes, nodes',
  examples: ['system list'],
  options: {},
  action: 'system.list',
  aliases: ['systems', 'system status'],
  risk: 'read',
  everyCluster: true,
  async answer(_options, context) {
    const { alerts, mayRun, monitoring, reader, root } = context;
    const all = await standings(context);
    if (!all) return notLooked(context, 'Systems');
    const notOk = all.filter(({ grade }) => grade !== 'well');
    const toShow = mayRun('system show') ? [...Map.groupBy(notOk, ({ report }) => report.system)] : [];
    const missing = SYSTEM_NAMES.filter((name) => !all.some(({ report }) => report.system === name));
    const missingByReason = Map.groupBy(missing, (name) =>
      monitoring?.ignored.includes(name) ? 'Ignored' : 'Not found',
    );
    const { keepOff } = await alerts.orders(reader.name);
    const lines = [...all.map(({ report, says }) => `${report.title}: ${says}`), ...keepOff.map(orderLine)];
    const [worstSystem] = toShow[0] ?? [];
    if (worstSystem) lines.push(`Next: ${root}system show system:${worstSystem}`);
    if (all.length === 0) lines.push(`Next: ${root}system show system:nodes says what it takes`);
    return {
      title: `${titleOf(all, notOk)}: cluster ${reader.name}`,
      tone: TONES[all[0]?.grade ?? 'unknown'],
      lines,
      details: [...missingByReason].map(
        ([says, names]) => `${says}: ${names.map((name) => SYSTEMS[name].title).join(', ')}`,
      ),
      offers: toShow.slice(0, MAX_BUTTONS).map(([system, [worst]]) => ({
        // A group is never empty.
        label: `Show ${worst!.report.title}`,
        command: 'system show',
        options: { system },
      })),
    };
  },
});

function titleOf(all: readonly Standing[], notOk: readonly Standing[]): string {
  if (all.length === 0) return 'No system found so far';
  if (notOk.length === 0) return `${count(all.length, 'system')} OK`;
  const troubled = notOk.filter(({ report }) => report.troubles.length > 0);
  const unknown = notOk.filter(({ grade }) => grade === 'unknown');
  if (troubled.length > 0) return `${nameSystems(troubled, all.length)} NOT OK`;
  if (unknown.length > 0) return `${nameSystems(unknown, all.length)} UNKNOWN`;
  return `Nothing broken, ${count(notOk.length, 'system')} to improve`;
}

function nameSystems(systems: readonly Standing[], total: number): string {
  if (systems.length > 3) return `${systems.length} of ${total} systems`;
  return systems.map(({ report }) => report.title).join(', ');
}
