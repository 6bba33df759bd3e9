import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import ssh2 from 'ssh2';
import { quoteArgs } from '../../../adapters/ssh/quote.ts';

export interface Said {
  readonly code: number | null;
  readonly out: string;
  readonly err: string;
}

export interface ScriptOptions {
  readonly input?: string | Buffer;
  /** After these the script is ended. */
  readonly seconds?: number;
}

/** Root on the machine, over one SSH connection, since logging in is slow where the CPU is emulated. */
export class RootShell {
  #client = new ssh2.Client();

  static async open(port: number, keyFile: string): Promise<RootShell> {
    const shell = new RootShell();
    await shell.logIn(port, keyFile);
    return shell;
  }

  protected async logIn(port: number, keyFile: string): Promise<void> {
    const privateKey = readFileSync(keyFile);
    this.#client = new ssh2.Client();
    // A lost connection shows in the scripts that were under way: they end without an exit code.
    this.#client.on('error', () => undefined);
    this.#client.connect({ host: '127.0.0.1', port, username: 'root', privateKey, readyTimeout: 30_000 });
    await once(this.#client, 'ready');
    this.#client.setNoDelay(true);
  }

  /** Resolves when the connection has ended. */
  protected untilClosed(): Promise<void> {
    return new Promise((resolve) => this.#client.once('close', () => resolve()));
  }

  /** Runs a script of bash that stops at its first failure, and tells how it went. */
  async tries(script: string, { input, seconds = 300 }: ScriptOptions = {}): Promise<Said> {
    const command = quoteArgs(['timeout', '-k', '5', String(seconds), 'bash', '-euo', 'pipefail', '-c', script]);
    const channel = await promisify<string, ssh2.ClientChannel>(this.#client.exec.bind(this.#client))(command);
    const said = { out: '', err: '' };
    channel.setEncoding('utf8').on('data', (text: string) => {
      said.out += text;
    });
    channel.stderr.setEncoding('utf8').on('data', (text: string) => {
      said.err += text;
    });
    channel.end(input);
    const [code] = await once(channel, 'close');
    return { code: code ?? null, ...said };
  }

  /** The output of a script that must work. */
  async sh(script: string, options?: ScriptOptions): Promise<string> {
    const { code, out, err } = await this.tries(script, options);
    if (code !== 0) throw new Error(`exit code ${code} of:\n${script.slice(0, 2000)}\n--- it said:\n${out}${err}`);
    return out;
  }

  /** Runs a script again and again until it works, and resolves its output. */
  async until(script: string, seconds = 180): Promise<string> {
    const end = performance.now() + seconds * 1000;
    while (performance.now() < end) {
      const { code, out } = await this.tries(script);
      if (code === 0) return out;
      await sleep(1000);
    }
    return this.sh(script);
  }

  async put(path: string, content: string | Buffer, mode = '0644'): Promise<void> {
    await this.sh(quoteArgs(['install', '-D', '-m', mode, '/dev/stdin', path]), { input: content });
  }

  /** Makes ports of the host's loopback answer on the machine's loopback, until this shell is closed. */
  async lend(ports: readonly number[]): Promise<void> {
    this.#client.on('tcp connection', ({ destPort }, accept) => {
      if (!ports.includes(destPort)) return;
      const inside = accept();
      const outside = connect(destPort, '127.0.0.1');
      inside.pipe(outside).pipe(inside);
      outside.on('error', () => inside.close());
      inside.on('close', () => outside.destroy());
    });
    for (const port of ports) await promisify(this.#client.forwardIn.bind(this.#client))('127.0.0.1', port);
  }

  async close(): Promise<void> {
    this.#client.end();
  }
}
