import { ReplicaError } from './replica.ts';

/** A replica's URL points to another replica's database, a copy of one, or another cluster's. */
export class WrongDatabaseError extends ReplicaError {
  constructor(message: string) {
    super('REFUSED', message, false);
    this.name = 'WrongDatabaseError';
  }
}
