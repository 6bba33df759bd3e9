import { expect, test } from 'vitest';
import { planCard, type RequestCardContext } from '../../../../src/requests/cards/plan-card.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';

test('a plan that is drawn again later says that its ages are not current', async () => {
  const world = await openTestWorld({ automations: [] });
  await world.oscar.says('shutdown 102');
  await world.nina.seesRequest('102');
  const request = await world.request();
  const detailsAfter = (minutes: number) => {
    const scenario = { now: request.createdAt + minutes * 60_000, zone: 'UTC', verdict: { needs: [] } };
    return planCard(request, scenario as unknown as RequestCardContext).details.join('\n');
  };
  expect(detailsAfter(1)).not.toContain('Ages');
  expect(detailsAfter(30)).toMatch(/Ages and figures may be as old as the request \(.* \d\d:\d\d\)/);
});
