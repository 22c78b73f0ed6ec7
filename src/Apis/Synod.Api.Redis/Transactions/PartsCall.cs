using System.Buffers;
using System.Text;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Connections;
using Synod.Api.Redis.Protocol;
using Synod.Registers.Requests;

namespace Synod.Api.Redis.Transactions;

/// <summary>
/// Runs a transaction in which each command has one key. The lock of each key carries its commands and its watch,
/// which saves the reads and a round. It ends with <see cref="WorkShare.Exceeded"/> if the commands of a key need more
/// than their share.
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
