import { openSession } from './connection/session.ts';
import { markEmptyRows as mark } from './statements/empty-row-statements.ts';

/**
 * Lets repair find the empty rows that the oldest gateways left during an upgrade. Call it once those are locked out.
 * Like a migration, it takes as long as the table needs, and `timeoutMs` limits only connecting and waiting for a lock.
 */
export async function markEmptyRows(url: string, timeoutMs: number): Promise<void> {
  const settings = { lock_timeout: timeoutMs, statement_timeout: 0 };
  const session = { url, name: 'quorate-migrate', connectMs: timeoutMs, settings };
  const client = await openSession(session, (next) => {
    next.on('error', () => undefined); // The running statement rejects with the error.
  });
  try {
    await client.query(mark.text);
  } finally {
    void client.end().catch(() => undefined); // Not awaited: a frozen server never responds.
  }
}
