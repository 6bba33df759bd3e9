import { chownSync, lstatSync, mkdirSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { openStore } from '../../../adapters/store/index.ts';
import { auditSealer } from '../../../src/app.ts';
import { rotateAuditKey } from '../../../src/cli/audit/rotate.ts';
import { backUpStore, restoreStore } from '../../../src/cli/backup.ts';
import { handOver, withBotFileOwnership } from '../../../src/cli/file-owner.ts';
import { openTempFolder } from '../../support/temp-folder.ts';

const BOT = 4242;
const quiet = () => undefined;

/** Only root can give files away. */
test.skipIf(process.getuid?.() !== 0)(
  'a new key and a restored store belong to the account of the bot, although root made them',
  async () => {
    const { folder } = openTempFolder();
    const foreign = (from: string) =>
      readdirSync(from, { recursive: true, encoding: 'utf8' }).filter(
        (name) => lstatSync(join(from, name)).uid !== BOT,
      );
    const home = (name: string) => {
      mkdirSync(join(folder, name));
      chownSync(join(folder, name), BOT, BOT);
      return { store: { file: join(folder, name, 'var', 'x.sqlite') }, keys: join(folder, name, 'var', 'keys') };
    };
    const old = home('old');
    await withBotFileOwnership(old, 'x', async () => (await openStore(old.store, auditSealer(old.keys))).close());
    await withBotFileOwnership(old, 'x', () => rotateAuditKey(old, quiet));
    expect(foreign(join(folder, 'old'))).toEqual([]);

    await backUpStore(join(folder, 'backup.gz'), old, quiet);
    const fresh = home('fresh');
    await restoreStore(join(folder, 'backup.gz'), fresh, quiet);
    expect(foreign(join(folder, 'fresh'))).toEqual([]);

    // With DynamicUser, the folder of the bot is a link of root's.
    home('private');
    symlinkSync('private', join(folder, 'linked'));
    const linked = { store: { file: join(folder, 'linked/x.sqlite') }, keys: join(folder, 'linked/keys') };
    await restoreStore(join(folder, 'backup.gz'), linked, quiet);
    expect(foreign(join(folder, 'private'))).toEqual([]);

    // The bot could put a link there, to become the owner of what it leads to.
    const secret = join(folder, 'of-root', 'secret');
    mkdirSync(join(folder, 'of-root'));
    writeFileSync(secret, '');
    symlinkSync(secret, join(fresh.keys, 'file'));
    symlinkSync(join(folder, 'of-root'), join(fresh.keys, 'folder'));
    await withBotFileOwnership(fresh, 'x', async () => undefined);
    symlinkSync(join(folder, 'of-root'), join(folder, 'fresh', 'other'));
    await withBotFileOwnership({ ...fresh, keys: join(folder, 'fresh', 'other') }, 'x', async () => undefined);
    // It could also swap a folder for a link after root has listed what is in it.
    handOver(join(fresh.keys, 'folder', 'secret'), BOT, BOT);
    expect([lstatSync(secret).uid, lstatSync(join(folder, 'of-root')).uid]).toEqual([0, 0]);
  },
);
