import { Agent, request } from 'undici';
import type { SimulatedGuest } from '../../../adapters/simulator/cluster/state.ts';
import type { Simulator } from '../../../adapters/simulator/index.ts';
import type { Month } from './month.ts';

/** What people do on the pages of Proxmox: the same calls, with the rights of root. */
export class People {
  readonly #month: Month;
  readonly #simulator: Simulator;
  readonly #agent = new Agent({ connect: { rejectUnauthorized: false } });

  constructor(month: Month) {
    this.#month = month;
    this.#simulator = month.simulator;
  }

  /** Throws what Proxmox answers instead of doing it. */
  async does(method: 'POST' | 'PUT' | 'DELETE', path: string, params: Record<string, string> = {}): Promise<void> {
    this.#month.happens();
    const entry = this.#simulator.nodes.find((node) => this.#simulator.world.node(node).powered)!;
    const form = new URLSearchParams(params).toString();
    const query = method === 'DELETE' && form !== '' ? `?${form}` : '';
    const { statusCode, statusText, body } = await request(`${this.#simulator.url(entry)}/api2/json${path}${query}`, {
      method,
      dispatcher: this.#agent,
      headers: {
        authorization: `PVEAPIToken=${this.#simulator.token('root@pam!root')}`,
        ...(method === 'DELETE' ? {} : { 'content-type': 'application/x-www-form-urlencoded' }),
      },
      ...(method === 'DELETE' ? {} : { body: form }),
    });
    await body.dump();
    if (statusCode !== 200) throw new Error(`${method} ${path}: ${statusCode} ${statusText}`);
  }

  #guest(vmid: number): SimulatedGuest {
    const guest = this.#simulator.world.guest(vmid);
    if (!guest) throw new Error(`there is no guest ${vmid}`);
    return guest;
  }

  #path(vmid: number): string {
    const { node, kind } = this.#guest(vmid);
    return `/nodes/${node}/${kind}/${vmid}`;
  }

  power(vmid: number, verb: 'start' | 'stop' | 'shutdown' | 'reboot'): Promise<void> {
    return this.does('POST', `${this.#path(vmid)}/status/${verb}`);
  }

  renames(vmid: number, name: string): Promise<void> {
    const key = this.#guest(vmid).kind === 'lxc' ? 'hostname' : 'name';
    return this.does('PUT', `${this.#path(vmid)}/config`, { [key]: name });
  }

  snapshots(vmid: number, snapname: string): Promise<void> {
    return this.does('POST', `${this.#path(vmid)}/snapshot`, { snapname });
  }

  rollsBack(vmid: number, snapname: string): Promise<void> {
    return this.does('POST', `${this.#path(vmid)}/snapshot/${snapname}/rollback`, { start: '1' });
  }

  destroys(vmid: number): Promise<void> {
    return this.does('DELETE', this.#path(vmid), { purge: '1' });
  }

  /** `vzcreate`, `qmclone` or `vzrestore`: a new guest like another one, with a disk of its own. */
  copies(from: number, vmid: number, name: string, type: string): void {
    this.#month.happens();
    const { world, tasks } = this.#simulator;
    const source = this.#guest(from);
    const { node, kind } = source;
    const id = type === 'qmclone' ? from : vmid;
    tasks.start({ node, type, id: String(id), caller: { full: 'anna@pam', user: 'anna@pam' } }, async (run) => {
      const own = (text: string | number) => String(text).replaceAll(`-${from}-`, `-${vmid}-`);
      const config = Object.fromEntries(Object.entries(source.config).map(([key, value]) => [key, own(value)]));
      config[kind === 'lxc' ? 'hostname' : 'name'] = name;
      for (const volume of world.volumes.filter((one) => one.vmid === from && one.node === node))
        world.volumes.push({ ...volume, vmid, volid: own(volume.volid) });
      const guest: SimulatedGuest = {
        vmid,
        kind,
        node,
        config,
        running: false,
        snapshots: [],
        template: false,
        lock: 'create',
      };
      world.state.guests.set(vmid, guest);
      await run.pass(3);
      guest.lock = undefined;
    });
  }

  close(): Promise<void> {
    return this.#agent.close();
  }
}
