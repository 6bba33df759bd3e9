import { defineCheck } from '../../src/core/changes/check.ts';
import { requireGuestReachable } from '../operations/preconditions.ts';
import { guestsNotRecovered, refusalTitleFor } from './changes/guests.ts';

/** The node of a guest does the work. While it is offline, nothing about the guest can be changed or believed. */
export const nodeOnlineCheck = defineCheck({
  name: 'node-online',
  kinds: [
    'replace',
    'destroy',
    'start',
    'stop',
    'move',
    'rollback',
    'snapshot',
    'back-up',
    'replication',
    'configure',
    'resize-disk',
    'add-disk',
    'attach-disk',
    'move-disk',
    'remove-disk',
    'unlock',
    'ha',
    'restore-file',
    'undo-file',
    'run-script',
    'restart-unit',
    'web',
  ],
  // A job is switched off and on in the cluster's configuration, and after a failover that must be possible.
  concerns: (change) => change.kind !== 'replication' || !['disable', 'enable'].includes(change.how),
  async inspect(changes, context) {
    const guests = guestsNotRecovered(changes, context);
    return {
      guards: await Promise.all(
        guests.map((guest) => requireGuestReachable(guest, context, refusalTitleFor(guest, context))),
      ),
    };
  },
});
