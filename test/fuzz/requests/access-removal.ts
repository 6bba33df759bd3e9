import { readmit } from '../../../src/cli/readmit.ts';
import type { RequestRecord } from '../../../src/core/plans/request.ts';
import { requestCardKey } from '../../../src/messages/keys.ts';
import type { World } from '../../support/fakes/bot-world.ts';
import type { Asked, ChatUsers } from './chat-users.ts';
import { hasOscarsKey } from './expected-changes.ts';
import type { SeededRandom } from './seeded-random.ts';

export const REMOVAL = 'a removal ends a request';

/** Oscar loses his access, everywhere or to one guest, while requests for more wait or are approved for later. */
export class AccessRemoval {
  readonly #world: World;
  readonly #users: ChatUsers;
  readonly #random: SeededRandom;
  readonly #gifts: { readonly id: string; readonly vmids: readonly number[] }[] = [];
  #only: number | undefined;

  constructor(world: World, users: ChatUsers, random: SeededRandom) {
    this.#world = world;
    this.#users = users;
    this.#random = random;
  }

  /** Resolves the request for the removal, unless that was refused. */
  async ask(): Promise<Asked | undefined> {
    const random = this.#random;
    await this.#askForAccess();
    const vmid = this.#gifts[0]?.vmids[0];
    if (vmid !== undefined && random.chance(0.4)) this.#only = vmid;
    const line = this.#only ? `ssh revoke @oscar ${vmid}` : random.pick(['person remove @oscar', 'ssh revoke @oscar']);
    const [removal] = await this.#users.ask('alice', line);
    const unnamed = this.#gifts.find(({ id }) => removal && !removal.card.includes(id));
    if (unnamed) throw new Error(`the plan of ${line} does not name ${unnamed.id}`);
    // The plan cannot know this one.
    await this.#askForAccess();
    return removal;
  }

  /** Throws a broken invariant. Resolves whether the removal has ended a request. */
  async end(removal: RequestRecord | undefined): Promise<boolean> {
    const { id = 'no removal', startedAt, state } = removal ?? {};
    const { bot, simulator, store } = this.#world;
    const isMeant = (vmid: number) => vmid === (this.#only ?? vmid);
    let hasEndedOne = false;
    for (const gift of this.#gifts) {
      const isEnded = (await store.request(gift.id))!.note.includes(id);
      if (isEnded && !gift.vmids.some(isMeant))
        throw new Error(`${id} has ended ${gift.id}, which is for other guests`);
      if (!isEnded && gift.vmids.some(isMeant) && startedAt) throw new Error(`${gift.id} has outlived ${id}`);
      hasEndedOne ||= isEnded;
      await bot.requests.cancel(gift.id, 'alice');
    }
    const isGreen = state === 'done' && (await store.message(requestCardKey(id)))?.card.tone === 'good';
    const open = [...simulator.world.state.guests.values()].find(
      (one) => isMeant(one.vmid) && hasOscarsKey(simulator, one),
    );
    if (isGreen && open) throw new Error(`${id} is green, but Oscar's key is in ${open.vmid}`);
    const isLockedOut = (await store.keptRecord('removals', 'oscar')) !== undefined;
    if (state === 'done' && isLockedOut !== (removal?.command === 'person remove'))
      throw new Error(`after ${id}, Oscar is ${isLockedOut ? '' : 'not '}locked out`);
    return hasEndedOne;
  }

  async #askForAccess(): Promise<void> {
    const random = this.#random;
    const containers = [...this.#world.simulator.world.state.guests.values()].filter(
      ({ kind, running, template }) => kind === 'lxc' && running && !template,
    );
    if (containers.length === 0) return;
    const vmids = [...new Set([random.pick(containers).vmid, random.pick(containers).vmid])];
    const isForLater = random.chance(0.6);
    const [asked] = await this.#users.ask('alice', `ssh grant @oscar ${vmids}${isForLater ? ' at:"in 6d"' : ''}`);
    if (!asked) return;
    if (isForLater) await this.#users.agree(asked);
    this.#gifts.push({ id: asked.id, vmids });
  }
}

/** A random command may remove anybody, and the rest of the story needs all its people. */
export async function readmitEverybody({ clock, config, slack, store }: World): Promise<void> {
  for (const { key } of await store.keptRecords('removals')) {
    await readmit(key, config);
    await slack.waitFor(async () => {
      clock.passes(1000);
      return (await store.keptRecord('removals', key)) === undefined;
    }, `${key} to be readmitted`);
  }
}
