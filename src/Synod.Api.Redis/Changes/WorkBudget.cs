using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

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
/// <param name="halvings">Above 0, the budget is a <see cref="WorkShare"/>.</param>
internal sealed class WorkBudget(int halvings = 0)
{
    /// <summary>These steps take about a tenth of a second.</summary>
    public const int StepsMax = 10_000_000;

    /// <summary>The steps of one lookup or insertion in a hash table, without the bytes of its key.</summary>
    public const int LookupSteps = 6;

    /// <summary>The steps to write or read one element of an answer.</summary>
    public const int ElementSteps = 4;

    /// <summary>A step copies or compares this many bytes.</summary>
    public const int CopiedBytesPerStep = 32;

    /// <summary>A step compares this many bytes of a long text, or searches them for one byte.</summary>
    public const int ScannedBytesPerStep = 128;

    /// <summary>A step hashes or converts this many bytes.</summary>
    public const int HashedBytesPerStep = 8;

    public static readonly string Exceeded =
        $"ERR the command, script or transaction was stopped at {StepsMax} steps of work; nothing was changed";

    private long _granted = StepsMax >> halvings;

    public long Left { get; private set; } = StepsMax >> halvings;

    public long Spent => _granted - Left;

    /// <summary>Enlarges a share, at most to the whole budget.</summary>
    public void Grant(long steps)
    {
        steps = Math.Min(steps, StepsMax - _granted);
        (_granted, Left) = (_granted + steps, Left + steps);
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
    public void Expect(long steps) => Spend(halvings > 0 && steps > Left ? Left + 1 : 0);

    public void SpendCopy(long bytes) => Spend(bytes / CopiedBytesPerStep);

    public void SpendLookup(int keyBytes) => Spend(LookupSteps + (keyBytes / HashedBytesPerStep));

    [DoesNotReturn]
    private static void Stop() => throw new LimitException(Exceeded);
}
