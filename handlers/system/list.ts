import { defineCommand } from '../../src/core/command.ts';
import { orderLine } from '../../src/core/keep-off.ts';
import { SYSTEM_NAMES } from '../../src/core/systems.ts';
import { count } from '../../src/core/text/format.ts';
import { SYSTEMS } from './parts/names.ts';
import { notLooked, type Standing, standings, TONES } from './parts/standing.ts';

const MOST_BUTTONS = 5;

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
    const unwell = all.filter(({ grade }) => grade !== 'well');
    const toShow = mayRun('system show') ? [...Map.groupBy(unwell, ({ report }) => report.system)] : [];
    const missing = SYSTEM_NAMES.filter((name) => !all.some(({ report }) => report.system === name));
    const why = Map.groupBy(missing, (name) => (monitoring?.ignored.includes(name) ? 'Ignored' : 'Not found'));
    const { keepOff } = await alerts.orders(reader.name);
    return {
      title: `${titleOf(all, unwell)}: cluster ${reader.name}`,
      tone: TONES[all[0]?.grade ?? 'unknown'],
      lines: [
        ...all.map(({ report, says }) => `${report.title}: ${says}`),
        ...keepOff.map(orderLine),
        ...(toShow[0] ? [`Next: ${root}system show system:${toShow[0][0]}`] : []),
        ...(all.length === 0 ? [`Next: ${root}system show system:nodes says what it takes`] : []),
      ],
      details: [...why].map(([says, names]) => `${says}: ${names.map((name) => SYSTEMS[name].title).join(', ')}`),
      offers: toShow.slice(0, MOST_BUTTONS).map(([system, [worst]]) => ({
        label: `Show ${worst!.report.title}`,
        command: 'system show',
        options: { system },
      })),
    };
  },
});

function titleOf(all: readonly Standing[], unwell: readonly Standing[]): string {
  if (all.length === 0) return 'No system found so far';
  if (unwell.length === 0) return `${count(all.length, 'system')} OK`;
  const troubled = unwell.filter(({ report }) => report.troubles.length > 0);
  const unknown = unwell.filter(({ grade }) => grade === 'unknown');
  const [which, state] = troubled.length > 0 ? [troubled, 'NOT OK'] : [unknown, 'UNKNOWN'];
  if (which.length === 0) return `Nothing broken, ${count(unwell.length, 'system')} to improve`;
  const names = which.map(({ report }) => report.title).join(', ');
  return `${which.length > 3 ? `${which.length} of ${all.length} systems` : names} ${state}`;
}
