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
    const [guestReport, nodes] = await Promise.all([
      lookForFixes({ ...context, copies }),
      seesLogins ? lookAtNodes(context) : NOT_CHECKED,
    ]);
    let systems: readonly SystemReport[] = [];
    if (context.may('system.show')) systems = advised(await context.alerts.systems(context.reader.name));
    return cardOf(guestReport, nodes, await addressLines(guestReport, context), systems, context);
  },
});

const NOT_CHECKED: NodeLook = { checked: [], gaps: [] };

function cardOf(
  guestReport: Look,
  nodes: NodeLook,
  addresses: readonly string[],
  systems: readonly SystemReport[],
  context: ReadContext,
): Answered {
  const { mayRun, reader, root } = context;
  const advice = adviceOf(systems, root);
  const { checked, gaps } = guestReport;
  const broken = checked.filter(isBroken);
  const brokenNodes = nodes.checked.filter(({ breaches }) => breaches.length > 0);
  const fixable = broken.find(({ breaches }) => breaches.some(canFix));

  const logins = loginLines(nodes.checked);
  const lines = [...gaps, ...nodes.gaps];
  const code: string[] = [];
  if (fixable) lines.push(`Next: ${root}rules fix vmid:${fixable.guest.vmid}, or a button for all guests`);
  if (addresses.length > 0) {
    lines.push('A wrong address is changed by hand. Connections to the guest break.');
    code.push(addresses.join('\n'));
  }
  if (logins) {
    lines.push(...logins.says);
    code.push(logins.code);
  }
  lines.push(...advice.lines);

  const details = [...obstacleLines(broken), ...checked.flatMap(exceptionLines), ...advice.details];
  if (nodes.blind) details.push('Logins to the nodes are not checked: the bot has no SSH access to them.');

  const isWrong = broken.length > 0 || brokenNodes.length > 0;
  const nodeRows = brokenNodes.flatMap(({ node, breaches }) => breaches.map(({ says }) => [node, says]));
  return {
    title: titleOf(
      [broken.length, checked.length],
      [brokenNodes.length, nodes.checked.length],
      systems.length,
      reader.name,
    ),
    tone: isWrong || gaps.length > 0 || systems.length > 0 ? 'warning' : 'good',
    lines,
    table: isWrong ? tableOf(broken, ({ says }) => says, nodeRows) : undefined,
    code: code.length > 0 ? code : undefined,
    details: details.length > 0 ? details : undefined,
    offers: mayRun('rules fix') ? offersFor(broken) : [],
    private: true,
  };
}

type Share = readonly [wrong: number, all: number];

function titleOf([guests, allGuests]: Share, [nodes, allNodes]: Share, systems: number, cluster: string): string {
  const wrong: string[] = [];
  if (guests > 0) wrong.push(`${guests} of ${count(allGuests, 'guest')}`);
  if (nodes > 0) wrong.push(`${nodes} of ${count(allNodes, 'node')}`);
  if (wrong.length > 0) return `${wrong.join(' and ')} NOT as the house rules say: cluster ${cluster}`;
  if (systems > 0) return `House rules followed, ${count(systems, 'system')} to improve: cluster ${cluster}`;
  let all = count(allGuests, 'guest');
  if (allNodes > 0) all += ` and ${count(allNodes, 'node')}`;
  return `${all} checked, all as the house rules say: cluster ${cluster}`;
}

function obstacleLines(broken: readonly Checked[]): readonly string[] {
  const blocked: { readonly vmid: number; readonly rule: string; readonly obstacle: string }[] = [];
  for (const { guest, breaches } of broken) {
    for (const { rule, obstacle } of breaches) {
      if (obstacle !== undefined) blocked.push({ vmid: guest.vmid, rule, obstacle });
    }
  }
  return [...Map.groupBy(blocked, ({ obstacle }) => obstacle)].map(([obstacle, same]) => {
    const whose = same.length > 5 ? count(same.length, 'guest') : same.map(({ vmid }) => vmid).join(', ');
    // A group is never empty.
    return `The bot cannot fix ${same[0]!.rule} of ${whose}. ${obstacle}`;
  });
}

function exceptionLines({ guest, breaches, excepted }: Checked): readonly string[] {
  const lines: string[] = [];
  for (const { note, rule } of breaches) {
    if (note !== undefined) lines.push(`No exception for ${guest.vmid} ${guest.name} from ${rule}: ${note}`);
  }
  for (const { breach, exception } of excepted) {
    const end = exception.until === undefined ? '' : `, until ${exception.until}`;
    lines.push(`Exception for ${guest.vmid} ${guest.name}${end}: ${breach.says}. Reason: ${exception.reason}`);
  }
  return lines;
}
