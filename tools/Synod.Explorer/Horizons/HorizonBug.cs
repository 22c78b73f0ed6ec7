namespace Synod.Explorer.Horizons;

/// <summary>A rule that the nodes of a <see cref="HorizonWorld"/> break on purpose.</summary>
internal enum HorizonBug
{
    None,
    ProposerIgnoresHorizon,
    HolderAddsItsHorizon,
    PassAsksForNoPromise,
    PassFetchesNothing,
    RemovalNeedsNoHorizon,
    ConditionIgnoresHorizon,
    NewDiskVotesAtOnce,
}
