import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';

export const hasCeph = ['ceph', 'ceph-mon', 'ceph-mgr', 'ceph-osd'].every((name) => existsSync(`/usr/bin/${name}`));

async function freePort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  await once(server.close(), 'close');
  return port;
}

const config = (folder: string, port: number, auth: string): string => `[global]
fsid = ${randomUUID()}
mon_host = v2:127.0.0.1:${port}
auth_cluster_required = ${auth}
auth_service_required = ${auth}
auth_client_required = ${auth}
${auth === 'none' ? '' : `keyring = ${folder}/keyring`}
auth_allow_insecure_global_id_reclaim = false
ms_mon_client_mode = crc
run_dir = ${folder}
crash_dir = ${folder}
admin_socket =
log_file = ${folder}/$name.log
mon_cluster_log_file = ${folder}/cluster.log
mon_data = ${folder}/$name
mgr_data = ${folder}/$name
osd_data = ${folder}/$name
mon_data_avail_warn = 0
mon_data_avail_crit = 0
mon_tick_interval = 1
mon_pg_stuck_threshold = 1
paxos_propose_interval = 0.05
mgr_tick_period = 1
mgr_stats_period = 1
mgr_initial_modules =
osd_objectstore = memstore
osd_crush_chooseleaf_type = 0
osd_pool_default_size = 3
osd_pool_default_pg_autoscale_mode = off
[mon]
public_addr = v2:127.0.0.1:${port}
[mgr]
public_addr = 127.0.0.1
[osd]
public_addr = 127.0.0.1
cluster_addr = 127.0.0.1
crush_location = root=default host=ovh1
`;

/** A monitor, a manager and three disks in memory, on loopback and in a folder of their own. */
export class CephDaemons {
  readonly #folder = mkdtempSync(join(tmpdir(), 'bascule-ceph-'));
  readonly #config = join(this.#folder, 'ceph.conf');
  readonly #running = new Map<string, ChildProcess>();
  readonly #withKeys: boolean;
  /** Of the monitor, as `monhost` of a storage has it. */
  address = '';

  constructor({ withKeys = false } = {}) {
    this.#withKeys = withKeys;
  }

  async open(): Promise<void> {
    const port = await freePort();
    this.address = `127.0.0.1:${port}`;
    writeFileSync(this.#config, config(this.#folder, port, this.#withKeys ? 'cephx' : 'none'));
    if (this.#withKeys) await this.#makeKeys();
    for (const name of ['mon.a', 'mgr.a', 'osd.0', 'osd.1', 'osd.2']) mkdirSync(join(this.#folder, name));
    await this.#run('ceph-mon', '--mkfs -i a');
    this.start('mon.a');
    this.start('mgr.a');
    for (const id of [0, 1, 2]) {
      const uuid = randomUUID();
      await this.ceph(`osd new ${uuid} ${id}`);
      await this.#run('ceph-osd', `--mkfs -i ${id} --osd-uuid ${uuid}`);
      this.start(`osd.${id}`);
    }
    await this.ceph('osd pool create vms 4');
    await this.ceph('osd pool application enable vms rbd');
  }

  ceph(words: string): Promise<string> {
    return this.#run('ceph', words);
  }

  /** Returns its keyring. */
  async addUser(name: string, ...rights: string[]): Promise<string> {
    return this.#run('ceph', `auth get-or-create client.${name}`, ...rights);
  }

  async #makeKeys(): Promise<void> {
    const keyring = join(this.#folder, 'keyring');
    const rights = ['mon', 'mgr', 'osd', 'mds'].flatMap((daemon) => ['--cap', daemon, 'allow *']);
    writeFileSync(keyring, '');
    for (const name of ['mon.', 'client.admin', 'mgr.a', 'osd.0', 'osd.1', 'osd.2'])
      await this.#run('ceph-authtool', `${keyring} --gen-key -n ${name}`, ...rights);
  }

  start(name: string): void {
    this.#running.set(
      name,
      spawn(`/usr/bin/ceph-${name.slice(0, 3)}`, ['-c', this.#config, '-f', '-n', name], { stdio: 'ignore' }),
    );
  }

  async kill(name: string): Promise<void> {
    const child = this.#running.get(name)!;
    if (child.kill('SIGKILL')) await once(child, 'exit');
  }

  async close(): Promise<void> {
    await Promise.all([...this.#running.keys()].map((name) => this.kill(name)));
    rmSync(this.#folder, { recursive: true, force: true });
  }

  async #run(program: string, words: string, ...more: string[]): Promise<string> {
    const limit = { timeout: 60_000, killSignal: 'SIGKILL' } as const;
    return (await promisify(execFile)(`/usr/bin/${program}`, ['-c', this.#config, ...words.split(' '), ...more], limit))
      .stdout;
  }
}
