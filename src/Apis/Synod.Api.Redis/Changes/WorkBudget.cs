using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Text;
using Synod.Api.Redis.Protocol;

namespace Synod.Api.Redis.Changes;

/// <summary>
/// A limit of Synod has stopped a command, script or transaction. It changes nothing, and no script can catch this.
/// </summary>
/// <param name="error">The error for the client.</param>
internal sealed class LimitException(string error) : Exception(error);

/// <summary>
/// Counts the work of one command, script or transaction, during which its thread serves no other client. A step is
/// an instruction of Lua, or other work that takes about as long. The count does not depend on the machine, so a change
/// has the same result on every member.
/// </summary>
/// <param name="granted">The steps. Fewer than <see cref="StepsMax"/> are a <see cref="WorkShare"/>.</param>
internal sealed class WorkBudget(long granted = WorkBudget.StepsMax)
{
    /// <summary>These steps take about a tenth of a second.</summary>
    public const int StepsMax = 10_000_000;

    /// <summary>The budget of a <see cref="Transactions.LongCall"/>, whose thread serves no other client.</summary>
    public const int LongStepsMax = 30 * StepsMax;

    /// <summary>The steps of one lookup or insertion in a hash table, without the bytes of its key.</summary>
    public const int LookupSteps = 6;

    /// <summary>The steps to write or read one element of an answer.</summary>
    public const int ElementSteps = 6;

    /// <summary>A step copies or compares this many bytes.</summary>
    public const int CopiedBytesPerStep = 32;

    /// <summary>A step compares this many bytes of a long text, or searches them for one byte.</summary>
    public const int ScannedBytesPerStep = 200;

    /// <summary>A step fills this many bytes of new memory.</summary>
    public const int AllocatedBytesPerStep = 20;

    /// <summary>A step hashes or converts this many bytes.</summary>
    public const int HashedBytesPerStep = 8;

    public static readonly string Exceeded = ErrorAt(StepsMax);

    private static readonly byte[] StoppedCommand = Encoding.ASCII.GetBytes($"-{KnownErrors.StoppedAt}");

    private static readonly byte[] StoppedTransaction =
        Encoding.ASCII.GetBytes($"-{Transactions.TransactionChange.Aborted}{KnownErrors.StoppedAt}");

    private readonly bool _isShare = granted < StepsMax;
    private long _granted = granted;

    /// <summary>The steps of the whole change at which the running command begins and must end.</summary>
    private (long Start, long End) _command = (0, granted);

    public long Left { get; private set; } = granted;

    public long Spent => _command.End - Left;

    /// <summary>Whether the budget has stopped a transaction, or a command that is no script.</summary>
    public static bool IsExceeded(ReadOnlySpan<byte> outcome) =>
        outcome.StartsWith(StoppedCommand) || outcome.StartsWith(StoppedTransaction);

    /// <summary>Enlarges a share, at most to the whole budget.</summary>
    public void Grant(long steps) => Allow(Math.Min(_granted + steps, StepsMax));

    /// <summary>Sets the limit of the next command. It enlarges a budget that was smaller from the start.</summary>
    public void Allow(long steps)
    {
        var spent = Spent;
        _granted = Math.Max(_granted, steps);
        _command = spent + steps <= _granted ? (spent, spent + steps) : (0, _granted);
        Left = _command.End - spent;
    }

    /// <exception cref="LimitException">The budget is used up.</exception>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Spend(long steps)
    {
        if ((Left -= steps) < 0)
        {
            Stop();
        }
    }

    /// <summary>Ends a share at once if it lacks so many steps, because its work until then would be lost.</summary>
    public void Expect(long steps) => Spend(_isShare && steps > Left ? Left + 1 : 0);

    public void SpendCopy(long bytes) => Spend(bytes / CopiedBytesPerStep);

    public void SpendLookup(int keyBytes) => Spend(LookupSteps + (keyBytes / HashedBytesPerStep));

    private static string ErrorAt(long steps) => $"{KnownErrors.StoppedAt}{steps} steps of work; nothing was changed";

    [DoesNotReturn]
    private void Stop() => throw new LimitException(ErrorAt(_command.End - _command.Start));
}
