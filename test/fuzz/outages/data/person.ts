import { changesOfPlan } from '../../../../src/core/changes/step-changes.ts';
import { keptInBackup } from '../../../../src/core/chat/sole-copies.ts';
import type { RequestRecord } from '../../../../src/core/plans/request.ts';
import { needsSenderStopped } from '../../../../src/core/recovery/sender-lines.ts';
import { ChatUser, type Outcome } from '../chat-user.ts';
import type { Act } from './judge.ts';
import { identityOf, type Offer, readOffers } from './offers.ts';
import { HOME, SPARE } from './site.ts';
import type { DataWorld, PlacedGuest } from './world.ts';

/** Alice is a tired admin. She believes every card, and approves every plan together with her colleagues. */

/** One thing that she can do now. */
export interface Choice {
  readonly to: string;
  readonly weight?: number;
  /** Resolves undefined if nothing has run. */
  act(): Promise<Act | undefined>;
}

const SIGHTING = 'its power supply is dead';
/** She takes an offer once, and seldom again if an alert goes on making it. */
const REPEAT_FACTOR = 0.15;
/** Beside the offers of cards, she may start a guest that runs nowhere, or do nothing. */
const WEIGHTS = { start: 16, nothing: 6, nothingInAnOutage: 1 };

const keyOf = (offer: Offer): string => `${offer.message?.key} ${identityOf(offer)}`;

export class Person {
  readonly #world: DataWorld;
  readonly #user: ChatUser;
  readonly #tried = new Set<string>();
  /** The twins that she has chosen. A card that then offers to try again does not choose for her. */
  readonly #chosen = new Set<string>();

  constructor(world: DataWorld) {
    this.#world = world;
    this.#user = new ChatUser(world, (request) => this.#stopSender(request));
  }

  /** She thinks of the sender only if a plan asks her to, and then pastes its lines. */
  async #stopSender({ plan }: RequestRecord): Promise<void> {
    const ofStandbys = (plan.members ?? [plan]).filter(needsSenderStopped);
    const blocks = ofStandbys.flatMap(({ observations }) => observations.filter(({ isShell }) => isShell));
    for (const block of new Set(blocks.map(({ value }) => value))) await this.#world.asRoot(SPARE, block);
  }

  /** She presses a button, types a command that a card names, or pastes one of root's blocks. */
  async offers(isWanted: (offer: Offer) => boolean = () => true): Promise<Choice[]> {
    return (await readOffers(this.#world)).filter(isWanted).map((offer) => ({
      to: offer.name,
      weight: this.hasTried(offer) ? offer.weight * (offer.message?.isAlert ? REPEAT_FACTOR : 0) : offer.weight,
      act: () => this.#take(offer),
    }));
  }

  async nextSteps(): Promise<Choice[]> {
    const { guests } = this.#world;
    const isDown = (vmid: number) => !guests.some(({ guest }) => guest.vmid === vmid && guest.running);
    const starts = this.ideas(({ guest }) => isDown(guest.vmid) && `start ${guest.vmid}`, true);
    return [
      ...(await this.offers()),
      ...starts.map((start) => ({ ...start, to: `start ${start.to}`, weight: WEIGHTS.start })),
      {
        to: 'nothing',
        weight: this.#world.vmids.some(isDown) ? WEIGHTS.nothingInAnOutage : WEIGHTS.nothing,
        act: async () => undefined,
      },
    ];
  }

  hasTried(offer: Offer): boolean {
    return this.#tried.has(keyOf(offer));
  }

  /** She types a line of her own for a guest. */
  ideas(lineFor: (one: PlacedGuest) => string | false | undefined, isChosen = false): Choice[] {
    return this.#world.reachableGuests.flatMap((one) => {
      const line = lineFor(one);
      if (!line) return [];
      const act = async () =>
        this.#actOf(await this.#user.types(`${line} cluster:${one.cluster}`, 'alice'), { isChosen });
      // She thinks first of the guests that are away from home.
      return {
        to: `${one.guest.vmid} in ${one.cluster}`,
        weight: one.guest.running && one.guest.node !== HOME ? 4 : 1,
        act,
      };
    });
  }

  async #take(offer: Offer): Promise<Act | undefined> {
    this.#tried.add(keyOf(offer));
    const traits = { isOffered: true };
    if ('button' in offer)
      return this.#actOf(await this.#user.presses(offer.button, { seen: SIGHTING }, 'alice'), traits);
    if ('line' in offer)
      return this.#actOf(
        await this.#user.types(offer.line.replace(/seen:("[^"]*"|\S*)/, `seen:"${SIGHTING}"`), 'alice'),
        traits,
      );
    await this.#world.asRoot(offer.node, offer.block);
    return { by: 'root', claims: offer.claims, ...traits };
  }

  async #actOf({ card, request }: Outcome, traits: Partial<Act>): Promise<Act | undefined> {
    if (!request || (await this.#world.running.store.steps(request.id)).length === 0) return undefined;
    const { command, options, plan, state } = request;
    const ofDangers = plan.risks.flatMap(({ claims = [] }) => claims);
    const facts = (plan.members ?? [plan]).flatMap(({ observations }) => observations);
    const ofFacts = facts.flatMap(({ claims = [] }) => claims).filter((one) => one.kind === 'sole-copy');
    const changes = changesOfPlan(plan);
    const deed = `${command} ${plan.target.id} in ${plan.cluster}`;
    if (traits.isChosen) this.#chosen.add(deed);
    // A plan that makes a backup has that as a step, and no danger for it.
    const ofSteps = changes.flatMap((change) => (change.kind === 'back-up' ? keptInBackup({ vmid: change.vmid }) : []));
    return {
      by: command.replace(/^(ct|vm) /, ''),
      claims: [...ofDangers, ...ofFacts, ...ofSteps],
      isGreen: state === 'done' && card.tone === 'good',
      hasFailed: state !== 'done',
      namesBackup: String(options['from']).includes(':backup/'),
      destroys: changes.flatMap((change) => (change.kind === 'destroy' ? change.vmid : [])),
      ...traits,
      isChosen: traits.isChosen || (command.endsWith('start') && this.#chosen.has(deed)),
    };
  }
}

/** A guest moves to the next node that is up, or else to the other cluster. */
function lineToMove({ guest, simulator }: PlacedGuest): string | undefined {
  if (simulator.nodes.length === 1) return `shutdown ${guest.vmid} backup:yes aside:yes`;
  const target = simulator.nodes.find((node) => node !== guest.node && simulator.world.node(node).powered);
  return target && `migrate ${guest.vmid} ${target}`;
}

/** Each lists what she can choose from now. Whoever starts or stops one twin has chosen between them. */
export const DEEDS = {
  'she acts': (person) => person.nextSteps(),
  'she deletes what a card offers to delete': (person) =>
    person.offers((offer) => offer.deletes && !person.hasTried(offer)),
  'she starts a guest': (person) => person.ideas(({ guest }) => !guest.running && `start ${guest.vmid}`, true),
  'she stops a guest': (person) => person.ideas(({ guest }) => guest.running && `shutdown ${guest.vmid}`, true),
  'she moves a guest': (person) => person.ideas(lineToMove),
  'she asks what fills a storage': (person) => person.ideas(({ guest }) => `storage space ${guest.node} tank`),
} satisfies Record<string, (person: Person) => Choice[] | Promise<Choice[]>>;
