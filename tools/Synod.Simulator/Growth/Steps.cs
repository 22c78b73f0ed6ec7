namespace Synod.Simulator.Growth;

#pragma warning disable CA1515, CA2211 // The rewritten assemblies of the product add to the fields.

/// <summary>The counters of local work. Only the copy of the product that counts its steps raises them.</summary>
public static class Steps
{
    /// <summary>The calls of the product's methods.</summary>
    public static long Calls;

    /// <summary>The rounds of its loops. The many calls of a request would hide a tight loop in a common sum.</summary>
    public static long LoopRounds;
}
