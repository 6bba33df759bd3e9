import { expect, test } from 'vitest';
import type { RestoreObstacle } from '../../../../handlers/guest/set-aside/other-clusters.ts';
import { describeSetAsideRefusal } from '../../../../handlers/guest/set-aside/refusals.ts';
import { cardTextAsString } from '../../../../src/core/text/card-text.ts';
import { route } from './sample-routes.ts';

// biome-ignore format: this is a table
test.each<[RestoreObstacle, string]>([
  [{ kind: 'lacks-storage' }, 'pvesm add pbs pbs-prod --content backup --server 192.0.2.6 --datastore main --namespace prod'],
  [{ kind: 'sees-no-backup', user: 'spare@pbs' }, 'acl update /datastore/main/prod DatastoreReader --auth-id'],
  [{ kind: 'lacks-key' }, 'uploads the key'],
  [{ kind: 'does-not-fit', why: 'Another guest has its number' }, 'leave aside: out'],
  [{ kind: 'needs-root', why: 'It is privileged' }, 'restore it as root'],
  [{ kind: 'not-allowed' }, 'ask an admin'],
  [{ kind: 'silent' }, 'ask again when it does'],
])('the refusal for %o has a way, and does not name the other cluster', (obstacle, way) => {
  const { why, next } = describeSetAsideRefusal({ refusal: 'cannot-restore', route: route(obstacle) }, 'prod');
  expect(cardTextAsString(next)).toContain(way);
  expect(why).not.toContain('spare');
});
