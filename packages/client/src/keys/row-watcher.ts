import { Observable, type ApolloLink } from '@apollo/client';
import { EntryWatcher } from './entry-watcher.ts';

/** Shows one key without a feed of its own. It reads the key only if no list keeps it up to date. */
export class RowWatcher extends EntryWatcher {
  override get reliesOnList(): boolean {
    // Only a successful read clears this watcher's error.
    return !this.hasReadFailed && this.host.isListed(this.state);
  }

  override refresh(isFirst = false): void {
    // React subscribes a row before its list if both mount in one commit.
    queueMicrotask(() => {
      if (this.isRunning && !this.reliesOnList) super.refresh(isFirst);
    });
  }

  protected override openFeed(): Observable<ApolloLink.Result> {
    return new Observable();
  }
}
