import { type CheckContext, defineCheck } from '../../src/core/changes/check.ts';
import type { Guest } from '../../src/core/cluster/cluster.ts';
import { canonicalIp } from '../../src/core/network/ip-addresses.ts';
import { addressesOfCard } from '../../src/core/network/network-cards.ts';
import type { PlanDanger } from '../../src/core/plans/plan.ts';
import { hostsBot, isSameHost } from '../../src/core/site/hosts-bot.ts';
import { capitalize } from '../../src/core/text/format.ts';
import { interruptedBy, isOnlyMoved } from './changes/interruptions.ts';
import { readNodeAddresses } from './network/neighbours.ts';

/** People reach the cluster through the bot, the jump host and the reverse proxy. Each runs on some node or guest. */
export const wayInCheck = defineCheck({
  name: 'way-in',
  effects: ['interrupts'],
  async inspect(changes, context) {
    const { guests, nodes } = interruptedBy(changes, context);
    const ofNodes = await Promise.all(nodes.map((node) => dangersOfNode(node, context)));
    return {
      risks: [
        ...ofNodes.flat(),
        ...guests.flatMap((guest) => dangersOfInterruptedGuest(guest, isOnlyMoved(guest.vmid, changes), context)),
      ],
    };
  },
});

async function dangersOfNode(node: string, context: CheckContext): Promise<readonly PlanDanger[]> {
  const { bot, defaults } = context;
  const { addresses } = await readNodeAddresses(node, context);
  const isJumpHost = defaults.ssh.jump?.node.toLowerCase() === node.toLowerCase();
  const risks: PlanDanger[] = [];
  if (isJumpHost) {
    const says = `${node} is the jump host. While it is off, there is no SSH access from outside.`;
    risks.push({ code: 'jump-host', says });
  }
  const machine = { label: node, name: node, addresses, runsBot: hostsBot(bot, node), returns: reboots(node, context) };
  return [...risks, ...dangersForBot(machine, context)];
}

const reboots = (node: string, { changes }: CheckContext): boolean =>
  changes.some((change) => change.kind === 'node-off' && change.node === node && change.reboot);

function dangersOfInterruptedGuest(guest: Guest, moves: boolean, context: CheckContext): readonly PlanDanger[] {
  const { name, vmid } = guest;
  const cards = context.configured(vmid)?.networks ?? [];
  const label = capitalize(context.label(guest));
  const machine = {
    label,
    name,
    addresses: cards.flatMap(addressesOfCard),
    runsBot: hostsBot(context.bot, name, cards),
    returns: moves || (reboots(guest.node, context) && context.configured(vmid)?.onboot === true),
  };
  const risks: PlanDanger[] = [];
  if (context.defaults.proxy?.vmid === vmid) {
    const when = moves ? 'while it moves' : 'without it';
    const says = `${label} is the reverse proxy: ${when}, its sites are down.`;
    risks.push({ code: 'reverse-proxy', says });
  }
  risks.push(...dangersForBot(machine, context));
  return risks.map((danger) => ({ ...danger, vmid }));
}

/** A node or a guest. */
interface Machine {
  readonly label: string;
  readonly name: string;
  readonly addresses: readonly string[];
  readonly runsBot: boolean;
  /** It starts again without the bot. */
  readonly returns: boolean;
}

const WITHOUT_BOT = 'Without it no command is answered and no alert is posted, and Bascule cannot start it again.';
const UNTIL_BACK = 'Until it is back, no command is answered and no alert is posted.';

function dangersForBot(machine: Machine, { bot, defaults }: CheckContext): readonly PlanDanger[] {
  const { label } = machine;
  const effect = machine.returns ? UNTIL_BACK : WITHOUT_BOT;
  const database = bot.database === undefined ? undefined : URL.parse(`postgres://${bot.database}`)?.hostname;
  if (machine.runsBot) return [{ code: 'carries-bot', says: `${label} seems to run Bascule itself. ${effect}` }];
  if (isHost(machine, database))
    return [{ code: 'carries-bot', says: `${label} seems to hold the database of Bascule. ${effect}` }];
  if (!isHost(machine, defaults.botJumpHost)) return [];
  const says = `${label} seems to be the jump host of Bascule. Without it the bot reaches no node over SSH.`;
  return [{ code: 'jump-host', says }];
}

/** `host` is a name or an address, as the config has it. */
function isHost({ addresses, name }: Machine, host: string | undefined): boolean {
  if (!host) return false;
  const address = canonicalIp(host.replace(/^\[|\]$/g, ''));
  if (address === undefined) return isSameHost(name, host);
  return addresses.includes(address);
}
