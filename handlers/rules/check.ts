import { type Answered, defineCommand, type ReadContext } from '../../src/core/command.ts';
import type { SystemReport } from '../../src/core/systems.ts';
import { count } from '../../src/core/text/format.ts';
import { copiesSeenBy } from '../parts/seen-copies.ts';
import { addressLines } from './parts/address-lines.ts';
import { type Checked, canFix } from './parts/breaches.ts';
import { isBroken, offersFor, tableOf } from './parts/cards.ts';
import { loginLines } from './parts/login-lines.ts';
import { type Look, lookForFixes } from './parts/look.ts';
import { lookAtNodes, type NodeLook } from './parts/nodes.ts';
import { adviceOf, advised } from './parts/systems.ts';

export const rulesCheck = defineCommand({
  name: 'rules check',
  summary: 'Guests and nodes that do not follow a house rule, and how to fix each',
  examples: ['rules check'],
  options: {},
  action: 'rules.check',
  private: true,
  risk: 'read',
  async answer(_options, context) {
    // Who can log in where is not for everybody who sees the cluster.
    const seesLogins = context.may('ssh.who');
    const copies = await copiesSeenBy(context);
    const [look, nodes] = await Promise.all([
      lookForFixes({ ...context, copies }),
      seesLogins ? lookAtNodes(context) : NOTHING,
    ]);
    const systems = context.may('system.show') ? advised(await context.alerts.systems(context.reader.name)) : [];
    return cardOf(look, nodes, await addressLines(look, context), systems, context);
  },
});

const NOTHING: NodeLook = { checked: [], gaps: [] };

function cardOf(
  look: Look,
  nodes: NodeLook,
  addresses: readonly string[],
  systems: readonly SystemReport[],
  context: ReadContext,
): Answered {
  const { mayRun, reader, root } = context;
  const advice = adviceOf(systems, root);
  const { checked, gaps } = look;
  const broken = checked.filter(isBroken);
  const open = nodes.checked.filter(({ breaches }) => breaches.length > 0);
  const fixable = broken.find(({ breaches }) => breaches.some(canFix));
  const offers = mayRun('rules fix') ? offersFor(broken) : [];
  const details = [
    ...obstaclesIn(broken),
    ...exceptionsIn(checked),
    ...advice.details,
    ...(nodes.blind ? ['Logins to the nodes are not checked: the bot has no SSH access to them.'] : []),
  ];
  const logins = loginLines(nodes.checked);
  const isWrong = broken.length > 0 || open.length > 0;
  const code = [...(addresses.length > 0 ? [addresses.join('\n')] : []), ...(logins ? [logins.code] : [])];
  return {
    title: titleOf([broken.length, checked.length], [open.length, nodes.checked.length], systems.length, reader.name),
    tone: isWrong || gaps.length > 0 || systems.length > 0 ? 'warning' : 'good',
    lines: [
      ...gaps,
      ...nodes.gaps,
      ...(fixable ? [`Next: ${root}rules fix vmid:${fixable.guest.vmid}, or a button for all guests`] : []),
      ...(addresses.length > 0 ? ['A wrong address is changed by hand. Connections to the guest break.'] : []),
      ...(logins?.says ?? []),
      ...advice.lines,
    ],
    ...(isWrong
      ? {
          table: tableOf(
            broken,
            ({ says }) => says,
            open.flatMap(({ node, breaches }) => breaches.map(({ says }) => [node, says])),
          ),
        }
      : {}),
    ...(code.length > 0 ? { code } : {}),
    ...(details.length > 0 ? { details } : {}),
    ...(offers.length > 0 ? { offers } : {}),
    private: true,
  };
}

type Share = readonly [wrong: number, all: number];

function titleOf([guests, allGuests]: Share, [nodes, allNodes]: Share, systems: number, cluster: string): string {
  const wrong = [
    ...(guests > 0 ? [`${guests} of ${count(allGuests, 'guest')}`] : []),
    ...(nodes > 0 ? [`${nodes} of ${count(allNodes, 'node')}`] : []),
  ];
  if (wrong.length > 0) return `${wrong.join(' and ')} NOT as the house rules say: cluster ${cluster}`;
  if (systems > 0) return `House rules followed, ${count(systems, 'system')} to improve: cluster ${cluster}`;
  const all = [count(allGuests, 'guest'), ...(allNodes > 0 ? [count(allNodes, 'node')] : [])].join(' and ');
  return `${all} checked, all as the house rules say: cluster ${cluster}`;
}

function obstaclesIn(broken: readonly Checked[]): readonly string[] {
  const all = broken.flatMap(({ guest, breaches }) =>
    breaches.flatMap(({ rule, obstacle }) => (obstacle === undefined ? [] : [{ vmid: guest.vmid, rule, obstacle }])),
  );
  return [...Map.groupBy(all, ({ obstacle }) => obstacle)].map(([obstacle, same]) => {
    const whose = same.length > 5 ? count(same.length, 'guest') : same.map(({ vmid }) => vmid).join(', ');
    return `The bot cannot fix ${same[0]!.rule} of ${whose}. ${obstacle}`;
  });
}

const exceptionsIn = (checked: readonly Checked[]): readonly string[] =>
  checked.flatMap(({ guest, breaches, excepted }) => [
    ...breaches.flatMap(({ note, rule }) =>
      note === undefined ? [] : [`No exception for ${guest.vmid} ${guest.name} from ${rule}: ${note}`],
    ),
    ...excepted.map(({ breach, exception: { reason, until } }) => {
      const end = until === undefined ? '' : `, until ${until}`;
      return `Exception for ${guest.vmid} ${guest.name}${end}: ${breach.says}. Reason: ${reason}`;
    }),
  ]);
