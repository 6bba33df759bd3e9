import type { World } from '../../support/fakes/bot-world.ts';

/** Oscar asks, and Nina approves the request of that title. Resolves its card as it was before she did. */
export async function approve(world: World, line: string, title: string): Promise<string> {
  await world.oscar.says(line);
  const card = await world.oscar.seesRequest(title);
  await world.nina.clicks('Approve', title);
  return card;
}
