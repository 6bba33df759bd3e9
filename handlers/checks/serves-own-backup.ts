import { defineCheck } from '../../src/core/changes/check.ts';
import { throwRefusal } from '../../src/core/failure.ts';
import { cardText } from '../../src/core/text/card-text.ts';
import { restoreCommandText } from './changes/restores.ts';
import { findServedStorages } from './storage-server.ts';

/** A guest is shut down before it is overwritten, and so cannot serve the backup that is to replace it. */
export const servesOwnBackupCheck = defineCheck({
  name: 'serves-own-backup',
  kinds: ['replace'],
  async inspect(changes, context) {
    for (const { vmid, backup } of changes) {
      const guest = context.configured(vmid);
      if (guest?.status !== 'running' || !backup) continue;
      const storage = (await context.everything.backupStorages()).find(({ id }) => backup.startsWith(`${id}:`));
      const server = storage?.settings['server'];
      if (!storage || !server) continue;
      const { served } = await findServedStorages(guest, new Map([[storage.id, server]]), context);
      const why = `The guest serves the storage ${storage.id}, so its backup could not be read after the shutdown`;
      const next = cardText`restore a copy: ${restoreCommandText({ type: guest.type, vmid, backup })}`;
      if (served.length > 0) throwRefusal('conflict', { why, next });
    }
    return {};
  },
});
