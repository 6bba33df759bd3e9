import { type CheckContext, defineCheck } from '../../src/core/changes/check.ts';
import type { Guest } from '../../src/core/cluster.ts';
import type { Risk } from '../../src/core/plan.ts';
import { sentence } from '../../src/core/text/format.ts';
import { carriesBot, isSameHost } from '../parts/carries-bot.ts';
import { addressesOn, plainAddress } from './parts/cards.ts';
import { INTERRUPTIONS, interruptedBy, mayInterrupt, onlyMoves } from './parts/interrupted.ts';
import { addressesOfNode } from './parts/neighbours.ts';

/** People reach the cluster through the bot, the jump host and the reverse proxy. Each runs on some node or guest. */
export const wayIn = defineCheck({
  name: 'way-in',
  kinds: INTERRUPTIONS,
  concerns: mayInterrupt,
  async look(changes, context) {
    const { guests, nodes } = interruptedBy(changes, context);
    const ofNodes = await Promise.all(nodes.map((node) => risksOfNode(node, context)));
    return {
      risks: [
        ...ofNodes.flat(),
        ...guests.flatMap((guest) => risksOfInterruptedGuest(guest, onlyMoves(guest.vmid, changes), context)),
      ],
    };
  },
});

async function risksOfNode(node: string, context: CheckContext): Promise<readonly Risk[]> {
  const { bot, defaults } = context;
  const { addresses } = await addressesOfNode(node, context);
  const isJumpHost = defaults.ssh.jump?.node.toLowerCase() === node.toLowerCase();
  const risks: Risk[] = [];
  if (isJumpHost) {
    const says = `${node} is the JUMP HOST. Without it nobody with SSH access from outside reaches a container.`;
    risks.push({ code: 'jump-host', says });
  }
  return [...risks, ...risksForBot({ label: node, name: node, addresses, runsBot: carriesBot(bot, node) }, context)];
}

function risksOfInterruptedGuest(guest: Guest, moves: boolean, context: CheckContext): readonly Risk[] {
  const { name, vmid } = guest;
  const cards = context.configured(vmid)?.networks ?? [];
  const label = sentence(context.label(guest));
  const machine = { label, name, addresses: cards.flatMap(addressesOn), runsBot: carriesBot(context.bot, name, cards) };
  const risks: Risk[] = [];
  if (context.defaults.proxy?.vmid === vmid) {
    const when = moves ? 'While it moves,' : 'Without it';
    const says = `${label} is the REVERSE PROXY. ${when} all web sites that it serves are down.`;
    risks.push({ code: 'reverse-proxy', says });
  }
  risks.push(...risksForBot(machine, context));
  return risks.map((risk) => ({ ...risk, vmid }));
}

/** A node or a guest. */
interface Machine {
  readonly label: string;
  readonly name: string;
  readonly addresses: readonly string[];
  readonly runsBot: boolean;
}

const WITHOUT_BOT = 'Without it no command is answered and no alert is posted, and Bascule cannot start it again.';

function risksForBot(machine: Machine, { bot, defaults }: CheckContext): readonly Risk[] {
  const { label } = machine;
  const database = bot.database === undefined ? undefined : URL.parse(`postgres://${bot.database}`)?.hostname;
  if (machine.runsBot) return [{ code: 'carries-bot', says: `${label} seems to run BASCULE itself. ${WITHOUT_BOT}` }];
  if (isHost(machine, database))
    return [{ code: 'carries-bot', says: `${label} seems to hold the database of BASCULE. ${WITHOUT_BOT}` }];
  if (!isHost(machine, defaults.botJumpHost)) return [];
  const says = `${label} seems to be the JUMP HOST of Bascule. Without it the bot reaches no node over SSH.`;
  return [{ code: 'jump-host', says }];
}

/** `host` is a name or an address, as the config has it. */
function isHost({ addresses, name }: Machine, host: string | undefined): boolean {
  if (!host) return false;
  const address = plainAddress(host.replace(/^\[|\]$/g, ''));
  if (address === undefined) return isSameHost(name, host);
  return addresses.includes(address);
}
