/** Tells the person who named a file why it could not be read: `bascule.yaml does not exist`. */
export function describeFileError(path: string, error: unknown): string {
  const { code, message } = error as NodeJS.ErrnoException;
  if (code === 'ENOENT') return `${path} does not exist`;
  if (code === 'EISDIR') return `${path} is a folder, not a file`;
  if (code === 'ENOTDIR') return `${path} is not a folder`;
  if (code === 'EACCES' || code === 'EPERM') return `this account may not read ${path}`;
  return `${path} cannot be read (${code ?? message})`;
}
