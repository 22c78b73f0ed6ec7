using System.Numerics;
using Synod.Api.Redis.Protocol;
using Synod.Registers.Transactions;

namespace Synod.Api.Redis.Changes;

/// <summary>
/// The part of one <see cref="WorkBudget"/> for each of the changes that a client starts together. Any member can
/// compute one of them, so they cannot count together, and each carries its share.
/// </summary>
/// <param name="changes">The number of changes with a command that is not <see cref="CommandSpec.IsLight"/>.</param>
internal readonly struct WorkShare(int changes)
{
    /// <summary>
    /// A part of a transaction also gets so many steps for each byte that its register has or gets at an offset. The
    /// registers lock some megabytes at a time and serve others in between, so that work needs no share.
    /// </summary>
    public const int StepsPerLockedByte = 2;

    /// <summary>The outcome of a change that needs more. It did nothing, and its node runs it in another way.</summary>
    public static readonly byte[] Exceeded = "-ERR the change needs more than its share of the work\r\n"u8.ToArray();

    /// <summary>Whether a change gets the whole budget.</summary>
    public bool IsWhole => changes <= 1;

    /// <summary>The registers lock only so many keys of a transaction at a time.</summary>
    private int Concurrent => Math.Min(changes, TransactionExchange.RequestsInFlightMax);

    public static bool IsExceeded(ReadOnlyMemory<byte> outcome) => outcome.Span.SequenceEqual(Exceeded);

    /// <summary>Returns the change with this share as its limit.</summary>
    public ReadOnlyMemory<byte> Limit(ReadOnlyMemory<byte> change) => IsWhole
        ? change : Command.WithHalvings(change.Span, 1 + BitOperations.Log2((uint)Concurrent - 1));
}
