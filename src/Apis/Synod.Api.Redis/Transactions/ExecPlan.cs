using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Connections;
using Synod.Api.Redis.Keys;
using Synod.Registers.Requests;

namespace Synod.Api.Redis.Transactions;

/// <summary>The ways to run the commands of an EXEC. The cheapest comes first.</summary>
internal enum ExecWay
{
    /// <summary>The lock of each key carries its commands, which get an equal share of the work.</summary>
    Parts,

    /// <summary>One change has all commands. They use the work in any proportion, but all values must fit.</summary>
    Whole,

    /// <summary>The same change runs with a larger budget of work, on a thread of its own.</summary>
    Long,

    /// <summary>Like <see cref="Parts"/>, but the keys that need more work get it, one after the other.</summary>
    HeavyParts,
}

/// <summary>
/// The keys of an EXEC, and the choice of its way. It runs again only if a limit has stopped it before any change, and
/// then in a later way that lifts this limit. So it takes effect at most once.
/// </summary>
internal sealed class ExecPlan
{
    private static readonly ReadOnlyMemory<byte> TooLarge =
        ComputeCall.ErrorOf(FailureText.OfChange(RegisterFailure.TooLarge));

    public ExecPlan(Transaction transaction, int database)
    {
        List = transaction.ListWatched();
        foreach (var command in transaction.Queued)
        {
            var spec = Transaction.SpecOf(command);
            if (spec.IsOnOneKey(command.Arguments.Count))
            {
                RegisterOfCommand.Add(List.Add(Databases.RegisterOf(database, command.Memory(1))));
                IsReadOnly &= spec.IsRead;
                continue;
            }
            foreach (var index in spec.Keys.IndexesIn(command.Arguments))
            {
                List.Add(Databases.RegisterOf(database, command.Memory(index)));
                IsReadOnly &= spec.IsRead;

                // A change of one register can be forwarded to a member that does not know such a command.
                NeedsTransaction |= !spec.IsScript;
            }
        }
        NeedsTransaction |= List.Registers.Count > 1;
        var hasOneKeyEach = RegisterOfCommand.Count == transaction.Queued.Count;
        First = NeedsTransaction && !IsReadOnly && hasOneKeyEach ? ExecWay.Parts : ExecWay.Whole;
    }

    /// <summary>The watched registers, and those of the commands.</summary>
    public RegisterList List { get; }

    /// <summary>For each command with one key, the index of its register.</summary>
    public List<int> RegisterOfCommand { get; } = [];

    public bool IsReadOnly { get; } = true;

    /// <summary>False if the change of one register can run all commands.</summary>
    public bool NeedsTransaction { get; }

    public ExecWay First { get; }

    /// <summary>The way to try next; null if the outcome is final.</summary>
    public ExecWay? After(ExecWay way, ReadOnlyMemory<byte> outcome) => way switch
    {
        ExecWay.Parts when WorkShare.IsExceeded(outcome) => ExecWay.Whole,
        ExecWay.Whole when WorkBudget.IsExceeded(outcome.Span) && List.Registers.Count > 0 => ExecWay.Long,
        ExecWay.Whole or ExecWay.Long when First == ExecWay.Parts && IsTooLarge(outcome.Span) => ExecWay.HeavyParts,
        _ => null,
    };

    private static bool IsTooLarge(ReadOnlySpan<byte> outcome) =>
        outcome is [(byte)'-', ..] && outcome.EndsWith(TooLarge.Span[1..]);
}
