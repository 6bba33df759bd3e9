import { randomUUID } from 'node:crypto';
import type { Card } from '../../../src/core/chat/card.ts';
import { cardTextAsString } from '../../../src/core/text/card-text.ts';
import { type Name, OPS, openWorld, PEOPLE, type World } from '../../support/fakes/bot-world.ts';
import { site } from '../../support/fakes/policy-questions.ts';

/** Nina sees no VM 200, and nobody may stop VMs. */
const POLICY = `
@id("site.hidden") forbid (principal == Person::"nina", action == Action::"guest.see", resource is Guest)
when { resource.vmid == 200 };
@id("site.no-vm-stop") forbid (principal, action == Action::"vm.stop", resource);`;

export const openWithHiddenVm = () =>
  openWorld({ automations: [], config: { policy: { directory: site({ 'house.cedar': POLICY }) } } });

export const origin = (who: Name) =>
  ({
    actor: { platform: 'slack', id: PEOPLE[who].slack, name: who },
    place: { platform: 'slack', channel: OPS },
  }) as const;

/** The title and the lines of an answer that makes no request. */
export async function answer(world: World, who: Name, text: string): Promise<string> {
  const cards: Card[] = [];
  const reply = async (card: Card) => void cards.push(card);
  await world.bot.receiver.command({ ...origin(who), delivery: randomUUID(), input: { text }, reply });
  return cards.flatMap(({ title, lines = [] }) => [title, ...lines.map(cardTextAsString)]).join('\n');
}
