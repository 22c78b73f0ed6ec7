namespace Synod.Node.Strength;

/// <summary>One reason why stores of a cluster can take fewer failures than they should.</summary>
/// <param name="Stores">The names of the stores.</param>
/// <param name="Member">The member whose copies are affected; empty if the cluster lacks a member.</param>
/// <param name="Cause">A fixed word for metrics and scripts, such as <c>down</c> or <c>disk_full</c>.</param>
/// <param name="Problem">The cause with its details.</param>
/// <param name="Remedy">What an operator can do. It is the same for all weaknesses with this cause.</param>
internal sealed record Weakness(IReadOnlyList<string> Stores, string Member, string Cause, string Problem, string Remedy)
{
    /// <summary>All of it in one line.</summary>
    public string Text =>
        $"{string.Join(", ", Stores)}{(Member.Length > 0 ? " on " : "")}{Member}: {Problem}. {Remedy}";
}
