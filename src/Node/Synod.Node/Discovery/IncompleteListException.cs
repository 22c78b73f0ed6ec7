using Synod.Node.Settings;

namespace Synod.Node.Discovery;

/// <summary>
/// Some names cannot be looked up. The other addresses suffice to join a cluster. They do not suffice to found one,
/// because a missing instance may have the data, or found a second cluster.
/// </summary>
internal sealed class IncompleteListException(string message, IReadOnlyList<NodeUrl> found) : IOException(message)
{
    public IReadOnlyList<NodeUrl> Found => found;
}
