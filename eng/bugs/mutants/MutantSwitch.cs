namespace Synod.Mutants;

/// <summary>The mutated assemblies ask this class at the place of each mutant.</summary>
public static class MutantSwitch
{
    internal const int None = -1;
    private const int MutantsMax = 1 << 16;

    private static volatile bool _isAborted;

    internal static int Active { get; set; } = None;

    /// <summary>Whether a test has come to the place of each mutant.</summary>
    internal static bool[] Reached { get; } = new bool[MutantsMax];

    /// <summary>Ends an endless loop with an exception. A new process would have to compile all code again.</summary>
    internal static bool IsAborted
    {
        get => _isAborted;
        set => _isAborted = value;
    }

    /// <summary>Whether the mutated code runs in place of the original.</summary>
    public static bool IsActive(int mutant)
    {
        if (_isAborted)
        {
            Abort();
        }
        Reached[mutant] = true;
        return mutant == Active;
    }

    private static void Abort() => throw new TimeoutException("The test has used up its processor time.");
}
