// Stand-ins for the two classes that Node.js 22 lacks. `using` gives them the standard order and errors.

class Stack<Resource> {
  disposed = false;
  protected resources: Resource[] = [];

  use<Value extends Resource>(value: Value): Value {
    if (this.disposed) throw new ReferenceError('the stack is already disposed');
    this.resources.push(value);
    return value;
  }

  move(): this {
    const other = new (this.constructor as new () => this)();
    other.resources = this.resources.splice(0);
    this.disposed = true;
    return other;
  }
}

export class SyncStack extends Stack<Disposable | null | undefined> {
  defer(onDispose: () => void): void {
    this.use({ [Symbol.dispose]: onDispose });
  }

  adopt<Value>(value: Value, onDispose: (value: Value) => void): Value {
    this.defer(() => onDispose(value));
    return value;
  }

  dispose(): void {
    this.disposed = true;
    if (this.resources.length === 0) return;
    using _oldest = this.resources.shift();
    this.dispose();
  }

  [Symbol.dispose](): void {
    this.dispose();
  }
}

export class AsyncStack extends Stack<AsyncDisposable | Disposable | null | undefined> {
  defer(onDispose: () => PromiseLike<void> | void): void {
    this.use({ [Symbol.asyncDispose]: async () => await onDispose() });
  }

  adopt<Value>(value: Value, onDispose: (value: Value) => PromiseLike<void> | void): Value {
    this.defer(() => onDispose(value));
    return value;
  }

  async disposeAsync(): Promise<void> {
    this.disposed = true;
    if (this.resources.length === 0) return;
    await using _oldest = this.resources.shift();
    await this.disposeAsync();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.disposeAsync();
  }
}
