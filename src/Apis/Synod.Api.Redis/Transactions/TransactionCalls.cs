using System.Buffers;
using System.Text;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Connections;
using Synod.Api.Redis.Protocol;
using Synod.Registers;
using Synod.Registers.Requests;

namespace Synod.Api.Redis.Transactions;

/// <summary>The different registers of a command, script or transaction, and what WATCH has read of them.</summary>
internal sealed class RegisterList
{
    private readonly Dictionary<ReadOnlyMemory<byte>, int> _indexes = new(KeyComparer.Instance);

    public List<ReadOnlyMemory<byte>> Registers { get; } = [];

    public List<WatchedState?> Watched { get; } = [];

    /// <returns>The index of the register.</returns>
    public int Add(ReadOnlyMemory<byte> register, WatchedState? watched = null)
    {
        if (_indexes.TryAdd(register, Registers.Count))
        {
            Registers.Add(register);
            Watched.Add(watched);
        }
        return _indexes[register];
    }
}

/// <summary>Runs a command, script or transaction on this node, while the node holds all its registers.</summary>
internal class ComputeCall(RegisterList list, int database, Command change, bool isReadOnly)
    : ComputeRequest(list.Registers)
{
    private readonly TaskCompletionSource<ReadOnlyMemory<byte>> _ended =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    private ReadOnlyMemory<byte> _outcome;

    /// <summary>
    /// Whether an attempt has used up its budget. The next one keeps that outcome. Otherwise a waiting peer could abort
    /// each attempt, because this node is silent while it computes.
    /// </summary>
    private bool _hasExceeded;

    /// <summary>The outcome, which can be an error.</summary>
    public Task<ReadOnlyMemory<byte>> Ended => _ended.Task;

    public override bool IsReadOnly => isReadOnly;

    public override bool ReadsTimeToLive { get; } = new RedisChanges().ReadsTimeToLive(change.Bytes);

    public static ReadOnlyMemory<byte> ErrorOf(string text) => Encoding.UTF8.GetBytes($"-{text}\r\n");

    public override IReadOnlyList<ChangeResult>? Compute(IReadOnlyList<RegisterView> states)
    {
        if (_hasExceeded)
        {
            return null;
        }
        if (list.Watched.Where((watched, i) => watched?.IsUnchanged(states[i].Version) == false).Any())
        {
            var output = new ArrayBufferWriter<byte>();
            new ReplyWriter(output) { Protocol = change.Arguments.Protocol }.NullArray();
            _outcome = output.WrittenMemory;
            return null;
        }
        var edits = new KeyEdits(database, Keys, states, change.Arguments.Now, isLong: this is LongCall);
        if (isReadOnly)
        {
            Array.ForEach(edits.All, static edit => edit.SetSeed((ulong)Random.Shared.NextInt64()));
        }
        var isDone = RedisChanges.TryRun(
            edits.Whole, change.Arguments, new AnswerBuffer(RespLimits.AnswerBytesMax), out _outcome);
        _hasExceeded = !isDone && edits.Whole.Work.Left < 0;
        return isDone ? Array.ConvertAll(edits.All, static edit => edit.Result(default)) : null;
    }

    public override void Done() => _ended.SetResult(_outcome);

    public override void Fail(RegisterFailure failure) =>
        _ended.SetResult(ErrorOf(isReadOnly ? FailureText.OfRead(failure) : FailureText.OfChange(failure)));
}

/// <summary>
/// Repeats a <see cref="ComputeCall"/> that has exceeded its budget, on a thread of its own. The node serves other keys
/// meanwhile. A thread of the pool would be missing for other clients.
/// </summary>
internal sealed class LongCall(RegisterList list, int database, Command change, bool isReadOnly)
    : ComputeCall(list, database, change, isReadOnly)
{
    private IReadOnlyList<RegisterView>? _states;
    private Task<IReadOnlyList<ChangeResult>?>? _results;

    public override IReadOnlyList<ChangeResult>? Compute(IReadOnlyList<RegisterView> states) =>
        ResultsOf(states).GetAwaiter().GetResult();

    internal override bool IsComputing(IReadOnlyList<RegisterView> states) => !ResultsOf(states).IsCompleted;

    private Task<IReadOnlyList<ChangeResult>?> ResultsOf(IReadOnlyList<RegisterView> states)
    {
        if (states != _states)
        {
            (_states, _results) = (states, ComputeAsync(states));
        }
        return _results!;
    }

    /// <summary>The task also takes the exception if no thread can start.</summary>
    private async Task<IReadOnlyList<ChangeResult>?> ComputeAsync(IReadOnlyList<RegisterView> states) =>
        await Task.Factory.StartNew(
            () => base.Compute(states), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)
            .ConfigureAwait(false);
}

/// <summary>
/// Runs a transaction in which each command has one key. The locks carry the commands, which saves the reads and a
/// round. It ends with <see cref="WorkShare.Exceeded"/> if the commands of a key need more than their share.
/// </summary>
internal sealed class PartsCall : ChangesRequest
{
    private readonly TaskCompletionSource<ReadOnlyMemory<byte>> _ended =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    private readonly IReadOnlyList<int> _registerOf;
    private readonly bool _hasHeavyParts;

    /// <param name="list">The registers.</param>
    /// <param name="commands">The commands.</param>
    /// <param name="registerOf">For each command, the index of its register.</param>
    /// <param name="exec">The EXEC.</param>
    /// <param name="heavy">The registers that get half of a budget, and are locked one at a time.</param>
    public PartsCall(
        RegisterList list, IReadOnlyList<Command> commands, IReadOnlyList<int> registerOf, Command exec,
        HashSet<int> heavy)
        : base(list.Registers, PartsOf(list, commands, registerOf, exec, heavy)) =>
        (_registerOf, _hasHeavyParts) = (registerOf, heavy.Count > 0);

    /// <summary>After the end: the registers whose commands need more than their share.</summary>
    public HashSet<int> Exceeded { get; } = [];

    /// <summary>The outcome, which can be an error.</summary>
    public Task<ReadOnlyMemory<byte>> Ended => _ended.Task;

    public override bool Accepts(ReadOnlySpan<byte> outcome) => PartChange.HasAnswers(outcome);

    public override void Done(IReadOnlyList<ReadOnlyMemory<byte>> outcomes, bool hasCommitted)
    {
        if (!hasCommitted)
        {
            Exceeded.UnionWith(Enumerable.Range(0, outcomes.Count).Where(i => WorkShare.IsExceeded(outcomes[i])));

            // A changed watched key comes first, because no command would have run then.
            var reason = outcomes.Where(outcome => !Accepts(outcome.Span)).MinBy(static o => o.Span[0] == (byte)'-');
            _ended.SetResult(reason.Span[0] != (byte)'-' ? reason
                : Exceeded.Count > 0 ? WorkShare.Exceeded
                : ComputeCall.ErrorOf(TransactionChange.Aborted + Encoding.UTF8.GetString(reason.Span[1..^2])));
            return;
        }
        var (output, next) = (new ArrayBufferWriter<byte>(), new int[outcomes.Count]);
        new ReplyWriter(output).Array(_registerOf.Count);
        foreach (var register in _registerOf)
        {
            output.Write(PartChange.TakeAnswer(outcomes[register], ref next[register]).Span);
        }
        _ended.SetResult(output.WrittenMemory);
    }

    public override void Fail(RegisterFailure failure) =>
        _ended.SetResult(ComputeCall.ErrorOf(FailureText.OfChange(failure)));

    /// <summary>A heavy part fills the window, so the next step waits for its end.</summary>
    internal override int LengthCreatedBy(ReadOnlySpan<byte> change) =>
        _hasHeavyParts && new Arguments(change).Halvings == 1 ? int.MaxValue / 2 : RedisChanges.LengthCreatedBy(change);

    private static ReadOnlyMemory<byte>[] PartsOf(
        RegisterList list, IReadOnlyList<Command> commands, IReadOnlyList<int> registerOf, Command exec,
        HashSet<int> heavy)
    {
        var parts = Enumerable.Range(0, commands.Count).ToLookup(i => registerOf[i], i => commands[i]);
        var sharing = registerOf.Where((_, i) => !CommandTable.Find(commands[i].Arguments[0])!.IsLight).ToHashSet();
        return [.. list.Watched.Select((watched, i) =>
            new WorkShare(heavy.Contains(i) ? 2 : sharing.Contains(i) ? sharing.Count : 0).Limit(
                PartChange.Encode(exec.Arguments.Protocol, exec.Arguments.Now, watched, parts[i])))];
    }
}
