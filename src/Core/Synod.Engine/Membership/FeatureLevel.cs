namespace Synod.Engine.Membership;

/// <summary>
/// What a version of Synod understands in the log. Each member announces its level with its session. The numbers
/// between these two occur in announcements of the data formats 4 to 8, and mean the same as <see cref="Initial"/>.
/// </summary>
internal enum FeatureLevel
{
    /// <summary>The commands up to data format 8. An announcement without a level has it.</summary>
    Initial = 1,

    /// <summary>The commands behind the gate of data format 9.</summary>
    Gate = 6,
}
