import type { ArchivedGuest } from '../../src/core/backups.ts';
import type {
  Backup,
  BackupFile,
  BackupPlace,
  BackupWeight,
  ClusterReader,
  Guest,
  OfferedTemplate,
  Storage,
  Template,
} from '../../src/core/cluster.ts';
import type { StoredVolume } from '../../src/core/guest-settings.ts';
import type { BackupSource } from '../../src/core/plan.ts';
import { ownerIn } from '../../src/core/pve/guest-config.ts';
import { type Keep, keepFrom } from '../../src/core/pve/retention.ts';
import { diskContent } from '../../src/core/pve/volumes.ts';
import { inSlices } from '../../src/core/slices.ts';
import { naturalOrder } from '../../src/core/text/order.ts';
import { weighOnce } from './archive-size.ts';
import { archivedIn } from './archived-guest.ts';
import { archiveOfBackup } from './backup-archive.ts';
import { archiveOf, filesOf, inArchive } from './backup-files.ts';
import { limitFrom } from './backup-jobs.ts';
import { reads } from './endpoints.ts';
import { Questions } from './questions.ts';
import * as schema from './schema.ts';
import { contentsFrom } from './settings.ts';
import { backupsOf, offeredTemplateFrom, placesOf, storageFrom, templatesOf } from './storages.ts';

const newestFirst = (a: { readonly name: string }, b: { readonly name: string }): number =>
  naturalOrder(b.name, a.name);

/** This part of the reader asks what storages hold: disks, templates, and backups with what is in them. */
export class StorageReader extends Questions {
  async storages(node: string): Promise<readonly Storage[]> {
    const { name } = await this.findNode(node);
    const read = reads.storages(name);
    const rows = await this.get(read, schema.Storages);
    if (rows.length === 0) await this.assertMayList(read, ['Datastore.Audit', 'Datastore.AllocateSpace'], ['/storage']);
    return rows.map(storageFrom).sort((a, b) => a.id.localeCompare(b.id, 'en'));
  }

  async contents(node: string, storage: string): Promise<readonly StoredVolume[]> {
    const { name } = await this.findNode(node);
    return contentsFrom(await this.get(reads.contents(name, storage), schema.Content));
  }

  async templates(node: string): Promise<readonly Template[]> {
    const { name } = await this.findNode(node);
    const storages = (await this.storages(name)).filter(({ active, content }) => active && content.includes('vztmpl'));
    const lists = await Promise.all(
      storages.map(async ({ id }) => {
        const read = reads.content(name, id, 'vztmpl');
        const rows = await this.get(read, schema.Content);
        // With Datastore.AllocateSpace alone the list is there and empty (PVE 8.4 and 9.2).
        if (rows.length === 0) await this.assertMayList(read, ['Datastore.Audit'], [`/storage/${id}`], false);
        return templatesOf(id, rows);
      }),
    );
    return lists.flat().sort(newestFirst);
  }

  async offeredTemplates(node: string): Promise<readonly OfferedTemplate[]> {
    const { name } = await this.findNode(node);
    const rows = await this.get(reads.offeredTemplates(name), schema.Appliances);
    // Whoever asks for `debian-13` wants Debian, and no appliance that is built on it.
    const distributions = rows.filter(({ section }) => section === 'system').map(offeredTemplateFrom);
    const appliances = rows.filter(({ section }) => section !== 'system').map(offeredTemplateFrom);
    return [...distributions.sort(newestFirst), ...appliances.sort(newestFirst)];
  }

  async disksOf({ node, vmid, type = 'lxc' }: Parameters<ClusterReader['disksOf']>[0]): Promise<readonly string[]> {
    const { name } = await this.findNode(node);
    const kind = diskContent(type);
    const storages = (await this.storages(name)).filter(({ active, content }) => active && content.includes(kind));
    const lists = await Promise.all(
      storages.map(({ id }) => this.getIfAllowed(reads.disks(name, id, vmid), schema.Content)),
    );
    return lists
      .flat()
      .filter((row) => row.vmid === vmid && (row.content === 'rootdir' || row.content === 'images'))
      .map(({ volid }) => volid)
      .sort();
  }

  async backups(guest: Pick<Guest, 'vmid' | 'node'>): Promise<readonly Backup[]> {
    const { name } = await this.findNode(guest.node);
    const storages = (await this.storages(name)).filter(({ active, content }) => active && content.includes('backup'));
    const lists = await Promise.all(
      storages.map(async ({ id }) => {
        const rows = await this.getIfAllowed(reads.backups(name, id, guest.vmid), schema.Content);
        return backupsOf(id, rows);
      }),
    );
    // Proxmox filters by vmid itself; one that names another guest is dropped all the same.
    const own = lists.flat().filter(({ vmid }) => vmid === guest.vmid);
    return own.sort((a, b) => b.at - a.at);
  }

  async storedBackups(node: string, storage: string): Promise<readonly Backup[]> {
    const { name } = await this.findNode(node);
    const rows = await this.get(reads.storedBackups(name, storage), schema.Content);
    return inSlices(rows, (slice) => backupsOf(storage, slice), 1000);
  }

  async backupPlaces(): Promise<readonly BackupPlace[]> {
    return placesOf(await this.get(reads.storageConfig(), schema.StorageConfig));
  }

  async zfsPools(): Promise<ReadonlyMap<string, string>> {
    const rows = await this.get(reads.storageConfig(), schema.StorageConfig);
    const pools = new Map<string, string>();
    for (const { storage, type, pool } of rows) if (type === 'zfspool' && pool) pools.set(storage, pool);
    return pools;
  }

  async backupRule(node: string, storage: string): Promise<Keep> {
    const { name } = await this.findNode(node);
    const defaults = await this.get(reads.backupDefaults(name, storage), schema.BackupDefaults);
    return keepFrom(defaults['prune-backups']) ?? 'all';
  }

  async backupLimit(node: string, storage: string): Promise<number | undefined> {
    const { name } = await this.findNode(node);
    return limitFrom(await this.get(reads.backupDefaults(name, storage), schema.BackupDefaults));
  }

  async backupFiles(node: string, storage: string, volid: string, path: string): Promise<readonly BackupFile[]> {
    const { name } = await this.findNode(node);
    const archive = await this.#findArchive(name, storage, volid);
    return filesOf(
      await this.get(reads.backupFiles(name, storage, volid, inArchive(archive, path)), schema.BackupFiles),
    );
  }

  async backupOwner(node: string, volid: string): Promise<{ readonly name?: string; readonly mac?: string }> {
    const { name } = await this.findNode(node);
    return ownerIn(await this.get(reads.backupConfig(name, volid), schema.BackupConfig));
  }

  async backupGuest(node: string, volid: string): Promise<ArchivedGuest> {
    const { name } = await this.findNode(node);
    return archivedIn(await this.get(reads.backupConfig(name, volid), schema.BackupConfig));
  }

  /** Each download is a task of its own in Proxmox's list, and one that is cut short fails there. */
  async backupFile(node: string, storage: string, volid: string, path: string, limit: number): Promise<Uint8Array> {
    const { name } = await this.findNode(node);
    const archive = await this.#findArchive(name, storage, volid);
    return this.client.download(reads.backupFile(name, storage, volid, inArchive(archive, path)), limit);
  }

  async *backupArchive(source: BackupSource): AsyncGenerator<Uint8Array> {
    const { node, storage, volid, pathBase64, file } = source;
    const { name } = await this.findNode(node);
    const path = inArchive(await this.#findArchive(name, storage, volid), Buffer.from(pathBase64, 'base64').toString());
    const read = (file ? reads.backupFile : reads.backupFolder)(name, storage, volid, path);
    yield* archiveOfBackup(source, this.client.stream(read));
  }

  weighBackup(source: BackupSource): Promise<BackupWeight> {
    return weighOnce(this.client, source, (wanted) => this.backupArchive(wanted));
  }

  async #findArchive(node: string, storage: string, volid: string): Promise<string> {
    const read = reads.backupFiles(node, storage, volid, '/');
    return archiveOf(await this.get(read, schema.BackupFiles), volid);
  }
}
