import { mayTouch } from '../node-program/vmid-ranges.ts';
import type { FactsQuestions } from './question.ts';

export const backupsQuestions: FactsQuestions = {
  backups: {
    answer({ world, node }, fields, config) {
      const id = String(fields['storage']);
      const storage = world.state.storages.get(id);
      if (!storage || storage.offline) {
        const trouble = storage ? 'is not online' : 'does not exist';
        return { state: 'failed', why: `pvesh failed: storage '${id}' ${trouble} (exit code 2)` };
      }
      const all = world.volumesOn(node, id).filter(({ content, vmid }) => content === 'backup' && vmid !== undefined);
      const backups = all
        .filter(({ vmid = 0 }) => mayTouch(config, vmid))
        .map(({ volid, vmid, ctime, size, protected: isKept }) => ({ volid, vmid, ctime, size, protected: !!isKept }));
      return { state: 'ok', facts: { backups, complete: backups.length === all.length } };
    },
  },
};
