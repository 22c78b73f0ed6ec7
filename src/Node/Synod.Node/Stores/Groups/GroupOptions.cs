using Synod.Contracts;
using Synod.Engine;
using Synod.Engine.Groups;
using Synod.Engine.Lifecycle;
using Synod.Engine.Snapshots;
using Synod.Hosting;
using Synod.Node.Limits;

namespace Synod.Node.Stores.Groups;

/// <summary>
/// A state machine that a node replicates in addition to its key-value store. It is a separate group with its own log,
/// directory and threads. All members of the cluster must have the same groups.
/// </summary>
internal sealed record GroupOptions
{
    /// <summary>
    /// The number of the group, from 1 to below <see cref="SharedLinks.GroupsMax"/>. The same on every member.
    /// </summary>
    public required uint Number { get; init; }

    /// <summary>The name of the group, for its directory and its log lines.</summary>
    public required string Name { get; init; }

    /// <summary>
    /// Creates the state machine. The argument is a directory for state that the machine stores itself; it exists, and
    /// nothing else uses it. After a <see cref="StateStorageException.IsTemporary">temporary</see> fault this function
    /// and <see cref="CreateService"/> are called again.
    /// </summary>
    public required Func<string, IStateMachine> Create { get; init; }

    /// <summary>Creates the part of the state machine that is not replicated; null if it has none.</summary>
    public Func<StateMachineService>? CreateService { get; init; }

    /// <summary>The files that the state machine keeps open; null if they are few.</summary>
    public FileAllowance? Files { get; init; }

    /// <summary>When snapshots are taken.</summary>
    public SnapshotOptions Snapshots { get; init; } = new();

    /// <summary>
    /// The bytes of commands in progress above which the node refuses further ones; null for a share of the memory.
    /// Set it if the callers limit their commands themselves.
    /// </summary>
    public long? OutstandingBytesMax { get; init; }

    /// <summary>
    /// For a state in memory: gets its share of the node's <see cref="MemoryLedger"/>, before the state is created. The
    /// group itself must keep to that share. Null if the state is small or on disk.
    /// </summary>
    public Action<MemoryShare>? UseMemory { get; init; }

    /// <summary>
    /// For a state that gives clients growing numbers: skips so many of them. A recovery calls it and skips slots too,
    /// because the lost members can have used both. A restore skips only slots. Null leaves the group as it is.
    /// If such a group is added after a restore or a recovery, its slots begin above the earlier numbers too.
    /// The command <c>synod recover</c> lacks the code of an application, so pass the group to <c>RecoveredNumbers</c>.
    /// </summary>
    public Action<IStateMachine, long>? SkipNumbers { get; init; }

    /// <summary>See <see cref="Node.Stores.StorePlan.IsRemoved"/>.</summary>
    internal bool IsRemoved { get; init; }

    internal StoreName StoreName => new(Number, Name, HasLog: true);

    /// <summary>On Windows and macOS, names that differ only in their case would share one directory.</summary>
    private static StringComparison NameComparison =>
        OperatingSystem.IsLinux() ? StringComparison.Ordinal : StringComparison.OrdinalIgnoreCase;

    /// <summary>Whether a text can be the name of a group, and so of its directory.</summary>
    internal static bool IsName(string text) =>
        text.Length > 0 && text.All(static c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_');

    /// <summary>Checks the numbers, names and limits of a node's groups.</summary>
    /// <exception cref="NodeStartException">A value is invalid, or a number or name is used twice.</exception>
    internal static void Validate(IReadOnlyList<GroupOptions> groups)
    {
        foreach (var group in groups)
        {
            if (group.Number is 0 or >= SharedLinks.GroupsMax)
            {
                throw new NodeStartException(
                    $"group {group.Name} has the number {group.Number}; use 1 to {SharedLinks.GroupsMax - 1}");
            }
            if (!IsName(group.Name))
            {
                throw new NodeStartException(
                    $"\"{group.Name}\" cannot be the name of a group: use letters, digits, - and _");
            }
            if (group.OutstandingBytesMax <= 0)
            {
                throw new NodeStartException($"OutstandingBytesMax of group {group.Name} must be positive or null");
            }
            try
            {
                group.Snapshots.Validate();
            }
            catch (ArgumentException e)
            {
                throw new NodeStartException($"the snapshots of group {group.Name}: {e.Message}", e);
            }
            if (groups.FirstOrDefault(other => other != group
                && (other.Number == group.Number || other.Name.Equals(group.Name, NameComparison))) is { } other)
            {
                throw new NodeStartException(
                    $"the groups {group.Name} ({group.Number}) and {other.Name} ({other.Number}) need different names and "
                    + "numbers");
            }
        }
    }
}
