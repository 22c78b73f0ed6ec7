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
/// <param name="parts">The commands.</param>
/// <param name="heavy">The registers that get half of a budget, and are locked one at a time.</param>
internal sealed class PartsCall(ExecParts parts, HashSet<int> heavy)
    : ChangesRequest(parts.List.Registers, parts.Changes(heavy))
{
    private readonly TaskCompletionSource<ReadOnlyMemory<byte>> _ended =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    public ExecParts Parts => parts;

    public bool HasHeavyParts { get; } = heavy.Count > 0;

    /// <summary>After the end: the registers whose commands need more than their share.</summary>
    public HashSet<int> Exceeded { get; } = [];

    /// <summary>After a commit: the answer of each command.</summary>
    public ReadOnlyMemory<byte>[]? Answers { get; private set; }

    public RegisterFailure? Failure { get; private set; }

    /// <summary>Runs just before <see cref="Ended"/> completes.</summary>
    public Action? WhenEnded { get; set; }

    /// <summary>Runs once after that, when the transaction no longer holds its keys.</summary>
    public Action? WhenFree { get; set; }

    /// <summary>The outcome, which can be an error.</summary>
    public Task<ReadOnlyMemory<byte>> Ended => _ended.Task;

    public override bool Accepts(ReadOnlySpan<byte> outcome) => PartChange.HasAnswers(outcome);

    public override void Done(IReadOnlyList<ReadOnlyMemory<byte>> outcomes, bool hasCommitted)
    {
        if (hasCommitted)
        {
            var next = new int[outcomes.Count];
            Commit([.. parts.RegisterOf.Select(each => PartChange.TakeAnswer(outcomes[each], ref next[each]))]);
            return;
        }
        Exceeded.UnionWith(Enumerable.Range(0, outcomes.Count).Where(i => WorkShare.IsExceeded(outcomes[i])));

        // A changed watched key comes first, because no command would have run then.
        var reason = outcomes.Where(outcome => !Accepts(outcome.Span)).MinBy(static o => o.Span[0] == (byte)'-');
        End(reason.Span[0] != (byte)'-' ? reason
            : Exceeded.Count > 0 ? WorkShare.Exceeded
            : ComputeCall.ErrorOf(TransactionChange.Aborted + Encoding.UTF8.GetString(reason.Span[1..^2])));
    }

    /// <summary>Ends with the answers of its commands, which can come from a shared transaction.</summary>
    public void Commit(ReadOnlyMemory<byte>[] answers)
    {
        Answers = answers;
        var output = new ArrayBufferWriter<byte>();
        new ReplyWriter(output).Array(answers.Length);
        Array.ForEach(answers, answer => output.Write(answer.Span));
        End(output.WrittenMemory);
    }

    public override void Fail(RegisterFailure failure)
    {
        Failure = failure;
        End(ComputeCall.ErrorOf(FailureText.OfChange(failure)));
    }

    internal override int LengthCreatedBy(ReadOnlySpan<byte> change) => RedisChanges.LengthCreatedBy(change);

    internal override bool IsHeavy(ReadOnlySpan<byte> change) => HasHeavyParts && new Arguments(change).Halvings == 1;

    internal override void Applied() => WhenFree?.Invoke();

    private void End(ReadOnlyMemory<byte> outcome)
    {
        WhenEnded?.Invoke();
        _ended.SetResult(outcome);
        if (!IsApplying)
        {
            WhenFree?.Invoke();
        }
    }
}
