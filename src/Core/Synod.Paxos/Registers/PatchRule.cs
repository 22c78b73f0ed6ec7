namespace Synod.Paxos.Registers;

/// <summary>What the holder of a register does with a <see cref="Patch"/>.</summary>
internal enum PatchVerdict : byte
{
    /// <summary>It holds the base, so the patch gives the value.</summary>
    Apply,

    /// <summary>It keeps what it holds, whatever the value is.</summary>
    Keep,

    /// <summary>It needs the value, and lacks the base.</summary>
    BaseMissing,
}

/// <summary>
/// Decides when a patch stands for its value. A patch is only an encoding: the acceptor restores the value, and
/// <see cref="RegisterState"/> then votes as on any Accept (decision 0100).
/// </summary>
internal static class PatchRule
{
    /// <summary>Judges an Accept that has a patch in place of its value.</summary>
    /// <param name="state">The register. Its value does not count.</param>
    /// <param name="self">The acceptor.</param>
    /// <param name="ballot">The ballot of the Accept.</param>
    /// <param name="patch">Its patch.</param>
    /// <param name="isConditional">Whether it is a <see cref="ConditionalAccept"/>, whose basis is the base.</param>
    /// <param name="reply">For <see cref="PatchVerdict.Keep"/>: a refusal, or the answer to a repetition.</param>
    public static PatchVerdict OfAccept(
        in RegisterState state, NodeId self, Ballot ballot, in Patch patch, bool isConditional, out Reply reply)
    {
        var trial = new Accept(ballot, state.AcceptedValue.GetValueOrDefault(), Ballot.None);
        reply = isConditional
            ? state.Step(self, new ConditionalAccept(trial, patch.Base), out var next)
            : state.Step(self, trial, out next);
        if (next.AcceptedBallot == state.AcceptedBallot)
        {
            return PatchVerdict.Keep;
        }
        return Fits(state.AcceptedBallot, patch) ? PatchVerdict.Apply : PatchVerdict.BaseMissing;
    }

    /// <summary>
    /// Judges a patch of the journal after a restart. A checkpoint is written while the registers change. So it can
    /// have the result of the patch or a later value, or lack a register that a later record removes.
    /// </summary>
    /// <param name="held">The ballot of the value that is recovered so far.</param>
    /// <param name="ballot">The ballot under which the patch was accepted.</param>
    /// <param name="patch">The patch.</param>
    public static PatchVerdict OfRecord(Ballot held, Ballot ballot, in Patch patch)
    {
        if (held.IsNone || held >= ballot)
        {
            return PatchVerdict.Keep;
        }
        return Fits(held, patch) ? PatchVerdict.Apply : PatchVerdict.BaseMissing;
    }

    /// <summary>Whether the value under this ballot is the base. Any other would give an unproposed value.</summary>
    public static bool Fits(Ballot held, in Patch patch) => !held.IsNone && held == patch.Base;
}
