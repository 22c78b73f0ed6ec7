namespace Synod.Engine.Proofs;

/// <summary>What the operator wants of a member. It tells its peers outside the log (decision 0090).</summary>
/// <param name="Priority">Members with a higher one lead first.</param>
/// <param name="IsDrained">Whether it is about to stop.</param>
internal readonly record struct Standing(byte Priority, bool IsDrained);
