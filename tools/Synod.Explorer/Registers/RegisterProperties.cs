namespace Synod.Explorer.Registers;

/// <summary>The properties of CASPaxos.</summary>
public static class RegisterProperties
{
    /// <summary>
    /// Each chosen value was computed from the previous one, and no change was made twice (Rystsov 2018, theorem 1).
    /// </summary>
    public static Property<RegisterWorld> OneChain { get; } = Property.Always<RegisterWorld>(
        "the chosen values form one chain", world => world.History.IsOneChain);

    /// <summary>A ballot has at most one value.</summary>
    public static Property<RegisterWorld> OneValuePerBallot { get; } = Property.Always<RegisterWorld>(
        "one value per ballot", world => world.History.HasOneValuePerBallot);

    /// <summary>
    /// A read returns a chosen value, and none that was replaced before the read began.
    /// </summary>
    public static Property<RegisterWorld> ReadsAreCurrent { get; } = Property.AlwaysStep<RegisterWorld, bool>(
        "a read returns the latest chosen value", static _ => false, static (_, world) => !world.ReadIsWrong);

    /// <summary>A proposer reports a change as done only if its value is chosen.</summary>
    public static Property<RegisterWorld> OnlyChosenIsConfirmed { get; } = Property.AlwaysStep<RegisterWorld, bool>(
        "only a chosen change is confirmed", static _ => false, static (_, world) => !world.AnswerIsWrong);

    /// <summary>The promise of an acceptor never falls, also when it removes the register.</summary>
    public static Property<RegisterWorld> PromiseIsNeverLowered { get; } = Property.AlwaysStep<RegisterWorld, bool>(
        "a promise is never lowered", static _ => false, static (_, world) => !world.PromiseFell);

    /// <summary>A patch gives an acceptor the proposed value, and a restart gives it that value again.</summary>
    internal static Property<RegisterWorld> PatchesAreExact { get; } = Property.AlwaysStep<RegisterWorld, bool>(
        "a patch gives the proposed value", static _ => false, static (_, world) => !world.ValueIsWrong);

    internal static Property<RegisterWorld> SomeBaseIsMissing { get; } = Property.Sometimes<RegisterWorld>(
        "an acceptor lacks the base of a patch", world => world.BaseIsMissing);

    /// <summary>The properties that must hold in every world.</summary>
    public static IReadOnlyList<Property<RegisterWorld>> All { get; } =
        [OneChain, OneValuePerBallot, ReadsAreCurrent, OnlyChosenIsConfirmed, PromiseIsNeverLowered];

    /// <summary>Some change needs only one round trip.</summary>
    public static Property<RegisterWorld> SomeChangeNeedsOneRoundTrip { get; } = Property.Sometimes<RegisterWorld>(
        "a change needs one round trip", world => world.NeedsOneRoundTrip);

    /// <summary>Some read succeeds without a write.</summary>
    public static Property<RegisterWorld> SomeReadSucceeds { get; } = Property.Sometimes<RegisterWorld>(
        "a read succeeds without a write", world => world.ReadIsKnown);

    /// <summary>A register that was deleted and removed gets a new value.</summary>
    public static Property<RegisterWorld> SomeRegisterIsUsedAgain { get; } = Property.Sometimes<RegisterWorld>(
        "a removed register gets a new value", world => world.IsUsedAgain);
}
