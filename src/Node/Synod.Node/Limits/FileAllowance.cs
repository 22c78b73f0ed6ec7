namespace Synod.Node.Limits;

/// <summary>
/// The files that a state machine may keep open. The node does not give their descriptors to clients.
/// </summary>
/// <param name="wanted">The most files that the state machine can use.</param>
internal sealed class FileAllowance(int wanted)
{
    /// <summary>The most files that the state machine can use.</summary>
    public int Wanted { get; } = wanted;

    /// <summary>The files that it may keep open. The node sets this before it creates the state machine.</summary>
    public int Granted { get; private set; } = wanted;

    /// <summary>
    /// Divides at most half of the spare descriptors among the allowances, and returns how many they got.
    /// </summary>
    internal static int Grant(IReadOnlyList<FileAllowance> allowances, int spareFiles)
    {
        foreach (var allowance in allowances)
        {
            allowance.Granted = Math.Clamp(spareFiles / 2 / allowances.Count, 0, allowance.Wanted);
        }
        return allowances.Sum(static allowance => allowance.Granted);
    }
}
