import { chmodSync, mkdirSync, readFileSync, rmSync, type Stats, writeFileSync } from 'node:fs';
import { hostPath, lstatOf, resolveInVolume } from '../disks/tree.ts';
import { refuse } from './answer.ts';
import type { ProgramCall } from './call.ts';
import { mustRun } from './guest.ts';
import { assertVmFit, countAgentCommand } from './guest-agent.ts';

/** Programs in a running container see its files this way: links are followed, but never out of the container. */

export class RunningContainer {
  readonly vmid: number;
  /** `CT 103`, or `VM 200` for a verb that reaches VMs. */
  readonly label: string;
  readonly noun: 'container' | 'VM';
  readonly #call: ProgramCall;
  #root: string | undefined;

  /** Ends the call unless the container runs on this node, and has this `mac` if one is named. */
  constructor(call: ProgramCall, vmid: number, mac?: string) {
    this.vmid = vmid;
    this.#call = call;
    this.label = `${call.vm ? 'VM' : 'CT'} ${vmid}`;
    this.noun = call.vm ? 'VM' : 'container';
    if (call.vm) assertVmFit(call.vm, mac);
    else mustRun(call, vmid, mac);
  }

  /** This folder on this machine is the container's `/`. */
  get root(): string {
    if (this.#root !== undefined) return this.#root;
    const { disks, world } = this.#call.program;
    const guest = world.guest(this.vmid);
    if (!guest) throw new Error(`there is no guest ${this.vmid}`);
    // The disk is opened for changes at once, since a call that reads accounts is about to change them.
    this.#root = disks.root(guest).change();
    return this.#root;
  }

  /** A final symbolic link is not followed. */
  stat(path: string): Stats | undefined {
    const relative = resolveInVolume(this.root, path, false);
    if (relative === undefined) return undefined;
    return lstatOf(this.root, relative);
  }

  followLinks(path: string): { readonly stat: Stats; readonly relative: string } | undefined {
    const relative = resolveInVolume(this.root, path, true);
    if (relative === undefined) return undefined;
    const stat = lstatOf(this.root, relative);
    return stat && { stat, relative };
  }

  /** Returns the bytes of a file, or undefined when there is none. */
  read(path: string): string | undefined {
    const found = this.followLinks(path);
    if (!found?.stat.isFile()) return undefined;
    return readFileSync(hostPath(this.root, found.relative), 'latin1');
  }

  /** Writes a file anew, or an old one in place. Its folder must be there. */
  write(path: string, bytes: string, mode = 0o644): void {
    const lastSlash = path.lastIndexOf('/');
    const folder = resolveInVolume(this.root, path.slice(0, lastSlash), true);
    if (folder === undefined) throw new Error(`no folder for ${path}`);
    const fileOnHost = hostPath(this.root, `${folder}/${path.slice(lastSlash + 1)}`);
    writeFileSync(fileOnHost, Buffer.from(bytes, 'latin1'), { mode });
    chmodSync(fileOnHost, mode);
  }

  makeFolder(path: string, mode: number): void {
    mkdirSync(hostPath(this.root, path), { recursive: true, mode });
  }

  remove(path: string): void {
    const relative = resolveInVolume(this.root, path, false);
    if (relative) rmSync(hostPath(this.root, relative), { recursive: true, force: true });
  }

  /** Stands for one command in the guest that changes something, which `work` simulates. */
  run(work: () => void): void {
    const { vm, beginChange } = this.#call;
    beginChange();
    work();
    if (vm) countAgentCommand(vm);
  }

  mustRead(path: string): string {
    return this.read(path) ?? refuse('refused', `cat in ${this.label} said: ${path}: No such file or directory`);
  }
}
