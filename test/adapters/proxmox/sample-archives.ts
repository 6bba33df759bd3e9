import { packTar, type TarEntry } from 'modern-tar';

/** For each path below the folder, the size of a file, or Proxmox's letter for another type. */
export type Tree = Readonly<Record<string, number | 'd' | 'h' | 'l' | 'p' | 's'>>;

export const sourceOf = (path: string) =>
  ({ kind: 'backup', node: 'ovh1', storage: 'pbs', volid: 'v', pathBase64: btoa(path) }) as const;

export function tarOf(tree: Tree, ...more: TarEntry[]): Promise<Uint8Array> {
  const types = { d: 'directory', h: 'link', l: 'symlink', p: 'fifo', s: 'file' } as const;
  const entries = Object.entries<Tree[string]>({ '': 'd', ...tree }).map(([path, size]): TarEntry => {
    const name = `x/${path}`;
    if (typeof size === 'number') return { header: { name, size }, body: new Uint8Array(size) };
    return { header: { name, size: 0, type: types[size], linkname: 'x/a' } };
  });
  return packTar([...entries, ...more]);
}
