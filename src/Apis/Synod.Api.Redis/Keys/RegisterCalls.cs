using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Connections;
using Synod.Api.Redis.Protocol;
using Synod.Api.Redis.Transactions;
using Synod.Hosting.Limits;
using Synod.Registers;
using Synod.Registers.Copies;
using Synod.Registers.Requests;

namespace Synod.Api.Redis.Keys;

/// <summary>Single requests to the registers, for commands that run alone.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore has no wait handle, so it needs no disposal.")]
internal sealed class RegisterCalls(IRegisterNode node, ByteBudget answers, TimeProvider time, TimeSpan delayMax)
{
    /// <summary>One <see cref="LongCall"/> runs at a time. The others wait before they lock any key.</summary>
    private readonly SemaphoreSlim _longCall = new(1);
    private readonly ExecQueues _execs = new(node, time, delayMax);

    /// <summary>Runs a command or script that reads all its keys before it writes.</summary>
    /// <param name="database">The database of the keys.</param>
    /// <param name="command">The command of the client.</param>
    /// <param name="keyIndexes">The indexes of its keys.</param>
    /// <param name="change">The change that runs it.</param>
    /// <param name="isReadOnly">Whether it never writes.</param>
    /// <returns>The outcome, which can be an error.</returns>
    public async ValueTask<ReadOnlyMemory<byte>> ComputeAsync(
        int database, Command command, int[] keyIndexes, Command change, bool isReadOnly)
    {
        var list = new RegisterList();
        Array.ForEach(keyIndexes, index => list.Add(Databases.RegisterOf(database, command.Memory(index))));
        var outcome = keyIndexes.Length == 0 ? new RedisChanges().Apply(default, change.Bytes).Outcome
            : await RunAsync(new ComputeCall(list, database, change, isReadOnly)).ConfigureAwait(false);
        return WorkBudget.IsExceeded(outcome.Span) && CommandTable.Find(command.Arguments[0])!.MayRunLong
            ? await RunLongAsync(new LongCall(list, database, change, isReadOnly)).ConfigureAwait(false) : outcome;
    }

    public async Task<ReadOnlyMemory<byte>> RunLongAsync(LongCall call)
    {
        if (!await _longCall.WaitAsync(delayMax).ConfigureAwait(false))
        {
            return ComputeCall.ErrorOf(FailureText.OfChange(RegisterFailure.TooManyRequests));
        }
        try
        {
            return await RunAsync(call).ConfigureAwait(false);
        }
        finally
        {
            _longCall.Release();
        }
    }

    public Task<ReadOnlyMemory<byte>> RunAsync(ComputeCall call)
    {
        node.Submit(call);
        return call.Ended;
    }

    public Task<ReadOnlyMemory<byte>> RunAsync(PartsCall call)
    {
        _execs.Submit(call);
        return call.Ended;
    }

    /// <summary>Reads the content of a register.</summary>
    public async ValueTask<(RegisterView State, string? Error)> ReadAsync(ReadOnlyMemory<byte> key)
    {
        var call = new Read(key);
        node.Submit(call);
        return await call.Ended.Task.ConfigureAwait(false);
    }

    /// <summary>Reads a register and watches it. Unless there is an error, the caller releases the watch.</summary>
    public async ValueTask<(WatchRequest Watch, WatchedState State, string? Error)> WatchAsync(ReadOnlyMemory<byte> key)
    {
        var call = new Watch(key.ToArray());
        node.Submit(call);
        var (state, error) = await call.Ended.Task.ConfigureAwait(false);
        return (call, state, error);
    }

    /// <summary>Changes a register. A change without a key runs only on this node.</summary>
    /// <returns>The outcome, which can be an error.</returns>
    public async ValueTask<ReadOnlyMemory<byte>> ChangeAsync(ReadOnlyMemory<byte>? key, Command change, int protocol)
    {
        if (key is null)
        {
            await Task.Yield(); // Otherwise a pipeline of slow scripts would keep this thread from other connections.
            return new RedisChanges().Apply(default, change.Bytes).Outcome;
        }
        var batch = new CommandBatch(node, answers);
        var request = new KeyChange(batch, key.Value, change, CommandTable.FindChange(change.Arguments[0])!);
        batch.Add(request);
        batch.TryStart();
        await batch.WhenEnded().ConfigureAwait(false);
        var output = new ArrayBufferWriter<byte>();
        request.WriteTo(new ReplyWriter(output) { Protocol = protocol });
        return output.WrittenMemory;
    }

    /// <summary>Deletes keys.</summary>
    /// <returns>The number of keys that were deleted, and the first error or null.</returns>
    public async ValueTask<(int Deleted, string? Error)> DeleteAsync(IReadOnlyList<ReadOnlyMemory<byte>> keys)
    {
        var batch = new CommandBatch(node, answers, isOrdered: false);
        var name = "del"u8.ToArray();
        var function = CommandTable.Find(name)!;
        var changes = keys.Select(key => new KeyChange(batch, key, Command.Of(2, 0, name, key), function)).ToList();
        changes.ForEach(batch.Add);
        while (batch.TryStart())
        {
            await batch.WhenEnded().ConfigureAwait(false);
        }
        var failure = changes.Find(change => change.Failure is not null)?.Failure;
        return (
            changes.Count(static change => change.Failure is null),
            failure is { } reason ? FailureText.OfChange(reason) : null);
    }

    /// <summary>Lists the registers of keys.</summary>
    /// <param name="database">Their database; null for all.</param>
    /// <param name="prefix">The keys begin with it.</param>
    /// <param name="from">The first possible register.</param>
    /// <param name="countMax">The most registers.</param>
    /// <param name="expiring">See <see cref="ScanRequest.Expiring"/>.</param>
    /// <param name="tally">Counts the keys that the page leaves out.</param>
    public async ValueTask<KeyPage> ScanAsync(
        int? database, ReadOnlyMemory<byte> prefix, ReadOnlyMemory<byte> from, int countMax,
        List<ReadOnlyMemory<byte>>? expiring = null, KeyTally? tally = null)
    {
        var call = new Scan(Databases.RegisterOf(database ?? 0, prefix), from, countMax)
        {
            Expiring = expiring,
            Shortcut = tally,
        };
        node.Submit(call);
        var page = await call.Ended.Task.ConfigureAwait(false);
        return database != 0 ? page : page with
        {
            Keys = [.. page.Keys.Where(static register => Databases.KeyOf(register).Database == 0)],
            Next = page.Next is { } next ? Databases.SkipOthers(next) : default(ReadOnlyMemory<byte>?),
        };
    }

    private sealed class Read(ReadOnlyMemory<byte> key) : ReadRequest(key)
    {
        public TaskCompletionSource<(RegisterView, string?)> Ended { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override bool ReadsTimeToLive => false;

        public override void Done(in RegisterView state) => Ended.SetResult((state, null));

        public override void Fail(RegisterFailure failure) =>
            Ended.SetResult((default, FailureText.OfRead(failure)));
    }

    private sealed class Watch(ReadOnlyMemory<byte> key) : WatchRequest(key)
    {
        public TaskCompletionSource<(WatchedState, string?)> Ended { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override void Done(in RegisterView state) => Ended.SetResult((WatchedState.Of(state), null));

        public override void Fail(RegisterFailure failure)
        {
            Release();
            Ended.SetResult((default, FailureText.OfRead(failure)));
        }
    }

    private sealed class Scan(ReadOnlyMemory<byte> prefix, ReadOnlyMemory<byte> from, int countMax)
        : ScanRequest(prefix, from, countMax)
    {
        public TaskCompletionSource<KeyPage> Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override void Done(IReadOnlyList<ReadOnlyMemory<byte>> keys, ReadOnlyMemory<byte>? next) =>
            Ended.SetResult(new KeyPage(keys, next, null));

        public override void Fail(RegisterFailure failure) =>
            Ended.SetResult(new KeyPage([], null, FailureText.OfRead(failure)));
    }
}

/// <summary>A part of the keys.</summary>
/// <param name="Keys">The keys in order.</param>
/// <param name="Next">Where the next part begins; null after the last one.</param>
/// <param name="Error">The error if the keys could not be listed, or null.</param>
internal readonly record struct KeyPage(
    IReadOnlyList<ReadOnlyMemory<byte>> Keys, ReadOnlyMemory<byte>? Next, string? Error);
