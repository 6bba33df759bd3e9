import { afterAll, beforeAll, expect } from 'vitest';
import type { FleetClusterName } from '../../../adapters/simulator/fleet/worlds.ts';
import { OPS, PEOPLE } from '../../support/fakes/bot-world.ts';
import { type FleetWorld, openFleetWorld } from '../../support/fakes/fleet-world.ts';
import { site } from '../../support/fakes/policy-questions.ts';
import { type Somebody, somebody } from '../../support/fakes/somebody.ts';

/**
 * Three clusters: `z1` has the guests 101100 to 101117, and the single hosts `s1` and `s6` both have 100 to 104. Oscar
 * does not see CT 101 of `s6`, may silence nothing there, and in `s1` only with an approval.
 * The channel #s1 belongs to `s1`.
 */

const POLICY = `
@id("site.hidden")
forbid (principal == Person::"oscar", action == Action::"guest.see", resource is Guest)
when { resource.name == "s6-g1" };

@id("site.no-silence")
forbid (principal == Person::"oscar", action in [Action::"alert.silence", Action::"alert.unsilence"], resource in Cluster::"s6");

@id("site.approved-silence")
forbid (principal == Person::"oscar", action == Action::"alert.silence", resource in Cluster::"s1")
unless { context.approvals.operator >= 1 };`;
export const OF_S1 = 'C00000S1';

/** The tests of the calling file share the clusters. */
export function useThreeClusters() {
  let world: FleetWorld;
  let oscar: Somebody;

  beforeAll(async () => {
    world = await openFleetWorld({
      at: '2027-01-12T20:00',
      clusters: ['z1', 's1', 's6'],
      isTidy: true,
      automations: [],
      cluster: (name) => (name === 's1' ? { channels: [OF_S1] } : {}),
      config: {
        policy: { directory: site({ 'site.cedar': POLICY }) },
        people: {
          alice: { slack: PEOPLE.alice.slack, roles: ['admin'] },
          oscar: { slack: PEOPLE.oscar.slack, roles: ['operator'] },
        },
      },
    });
    oscar = somebody(world.slack, PEOPLE.oscar.slack, 'oscar', world.logged);
    world.fleet.cluster('s6').world.node('s6a').updates = ['pve-manager'];
    await world.startBot();
    await world.passes(20, 5);
  });

  afterAll(async () => {
    await world.close();
    expect(world.logged).toEqual([]);
  });

  /** Returns the answer as that person sees it. */
  async function answer(name: 'alice' | 'oscar', text: string, channel = OPS): Promise<string> {
    const { slack } = world;
    const id = PEOPLE[name].slack;
    const known = new Set(slack.messages(channel, { as: id }).map(({ ts }) => ts));
    await slack.user(id, { name }).says(`/pve ${text}`, { channel }).acked();
    const fresh = () => slack.messages(channel, { as: id }).filter(({ ts }) => !known.has(ts));
    const isAnswer = (shown: string) => !/Waiting for .*…/.test(shown);
    return slack.waitFor(
      () =>
        fresh()
          .map((message) => slack.visibleText(message))
          .find(isAnswer),
      text,
    );
  }

  async function completions(name: 'alice' | 'oscar', command: string, option: string, typed: string, options = {}) {
    const actor = { platform: 'slack', id: PEOPLE[name].slack, name } as const;
    const place = { platform: 'slack', channel: OPS } as const;
    return world.bot.receiver.complete({ actor, place, command, option, typed, options, limit: 25 });
  }

  function guestOf(cluster: FleetClusterName, vmid: number) {
    const guest = world.fleet.cluster(cluster).world.guest(vmid);
    if (!guest) throw new Error(`${cluster} has no guest ${vmid}`);
    return guest;
  }

  return { answer, completions, guestOf, opened: () => ({ world, alice: world.alice, oscar }) };
}
