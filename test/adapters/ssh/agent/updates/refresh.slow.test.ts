import { test } from 'vitest';
import { eachTestHasNode, expectRefusal, FOLDER, link } from '../scenario.ts';
import { PENDING_UPGRADE, UPDATES } from './pending-upgrade.ts';

eachTestHasNode(PENDING_UPGRADE);

test('the lock of a refresh is not taken through a link', () =>
  expectRefusal(['update.refresh', {}], 'unavailable: no lock in', {
    [`${UPDATES}/refresh.lock`]: link('planted'),
    [`${UPDATES}/runs`]: FOLDER,
    [`${UPDATES}/lists/partial`]: FOLDER,
  }));
