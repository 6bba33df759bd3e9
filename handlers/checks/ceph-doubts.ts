import { MINUTE } from '../../src/core/basics/time-units.ts';
import { defineCheck } from '../../src/core/changes/check.ts';
import { hasStages } from '../../src/core/changes/stages.ts';
import type { Fact } from '../../src/core/chat/card.ts';
import { throwRefusal } from '../../src/core/failure.ts';
import { doubtsAboutCephWithout } from '../../src/core/pve/node-needed.ts';
import { describeUnplacedMonitors } from '../../src/core/systems/ceph.ts';
import { asCode, cardText } from '../../src/core/text/card-text.ts';

const WAIT_FOR_CEPH = 15 * MINUTE;

/**
 * Warns where nobody can tell whether Ceph goes on without a node. It refuses no plan, since a reboot may be the remedy.
 * Such doubts come and go, so an approved update, or a plan for a set time, stays valid and waits for a new one to pass.
 */
export const cephDoubtsCheck = defineCheck({
  name: 'ceph-doubts',
  kinds: ['node-off', 'node-emptied'],
  async inspect(changes, { everything, plan, previous, earlierStages }) {
    const ceph = await everything.ceph();
    if (!ceph) return {};
    const doubts = changes.slice(0, 1).flatMap(({ node }) => doubtsAboutCephWithout(node, ceph));
    const approved = previous?.risks.find(({ code }) => code === 'ceph-unknown')?.items ?? [];
    const { named = [], awaited = [] } = Object.groupBy(doubts, ({ code }) =>
      previous && (hasStages(plan) || previous.at) && !approved.includes(code) ? 'awaited' : 'named',
    );
    const describe = (some: typeof doubts) => some.map(({ why }) => why).join('. ');
    const isUnderWay = earlierStages === undefined;
    if (awaited.length > 0 && isUnderWay) {
      const next = cardText`check Ceph: ${asCode('{root}system show ceph')}`;
      throwRefusal('conflict', { why: describe(awaited), next, passesWithin: WAIT_FOR_CEPH });
    }
    const remarks = describeUnplacedMonitors(ceph).filter(() => !named.some(({ code }) => code === 'monitors'));
    if (ceph.isLayoutUnknown) remarks.push('Its pools cannot be read, so they were not checked and noout is not set');
    if (awaited.length > 0) remarks.push(`${describe(awaited)}. No node reboots while that lasts`);
    const says = `${describe(named)}. Guests on Ceph could hang while a node is off.`;
    return {
      risks: named.length > 0 ? [{ code: 'ceph-unknown', says, items: named.map(({ code }) => code) }] : [],
      observations: remarks.map((value): Fact => ({ label: 'Ceph', value, stands: 'among-dangers' })),
    };
  },
});
