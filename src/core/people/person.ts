import type { ChatService } from '../chat/platforms.ts';

export interface RoleSource {
  readonly from: 'config' | ChatService;
  readonly roles: readonly string[];
  /** If the roles cannot be known now, this says why. */
  readonly doubt?: string;
}

/** A person with every role that they hold now, including inherited ones. */
export interface Person {
  /** The key under `people:` in the config, or `<platform>:<id>` for somebody not listed there. */
  readonly id: string;
  readonly name: string;
  readonly roles: readonly string[];
  /** They hold the built-in role `requester`, and are no operator. A site's own role of that name does not count. */
  readonly isRequester?: true;
  /** The stable ids of their linked accounts, such as `{ slack: 'U1', discord: '123', github: 'alice' }`. */
  readonly accounts: Readonly<Record<string, string>>;
  /**
   * The name of a schedule (`key-drift`), if that asks instead of a person. The id is then `automation:key-drift`, and
   * policies see `Automation::"key-drift"`.
   */
  readonly schedule?: string;
}
