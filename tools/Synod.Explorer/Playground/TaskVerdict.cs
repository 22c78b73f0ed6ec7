namespace Synod.Explorer.Playground;

/// <summary>The progress of a user with a task.</summary>
internal enum TaskVerdict
{
    /// <summary>The goal is not reached, and may still be.</summary>
    Open,

    Solved,

    /// <summary>The user must take moves back.</summary>
    DeadEnd,
}
