namespace Synod.Simulator.RequestIds;

/// <summary>Bugs that are planted in the inputs and transactions of a <see cref="WalletInstance"/>.</summary>
internal enum IdBug
{
    None,

    /// <summary>A new id displaces the oldest one, whatever its age.</summary>
    ForgetsByVolume,

    /// <summary>Each member advances the clock without the votes of the others.</summary>
    TrustsOneClock,

    /// <summary>An exception of Apply leaves no trace.</summary>
    ForgetsRefusals,
}
