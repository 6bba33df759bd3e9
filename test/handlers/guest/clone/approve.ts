import type { World } from '../../../support/fakes/bot-world.ts';

export async function approve(world: World, line: string, title = 'clone') {
  await world.oscar.says(line);
  await world.nina.clicks('Approve', title);
}
