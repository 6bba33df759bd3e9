/** Where the store is: the file of the embedded SQLite, or a `postgres://` URL. */
export type Where = { readonly file: string } | { readonly url: string };

export type DatabaseKind = 'sqlite' | 'postgres';

export function databaseKindOf(location: Where): DatabaseKind {
  return 'url' in location ? 'postgres' : 'sqlite';
}
