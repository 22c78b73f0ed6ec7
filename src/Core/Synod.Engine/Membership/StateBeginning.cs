using System.Globalization;
using Synod.Engine.Apply;
using Synod.Paxos;

namespace Synod.Engine.Membership;

/// <summary>
/// The state of a member at its first start: empty, or restored from a snapshot. All members must begin with the same
/// state, otherwise the same commands give different results.
/// </summary>
/// <param name="Slot">The last slot of the state.</param>
/// <param name="EffectSum">The effect sum of its state machine.</param>
internal readonly record struct StateBeginning(Slot Slot, ulong EffectSum)
{
    /// <summary>Describes the present state. Called before this member applies its first command.</summary>
    public static StateBeginning Of(ReplicatedState state) =>
        new(state.AppliedUpTo, state.Machine.EffectSum);

    /// <inheritdoc/>
    public override string ToString() => Slot == Slot.Zero
        ? "an empty state"
        : string.Create(CultureInfo.InvariantCulture, $"a snapshot of slot {Slot}, sum {EffectSum:x16}");
}
