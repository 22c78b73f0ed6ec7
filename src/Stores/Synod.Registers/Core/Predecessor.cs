using Synod.Contracts;

namespace Synod.Registers.Core;

/// <summary>
/// A member of the release 0.3.0 knows no message from <see cref="Messages.MessageKind.AcceptPatch"/> on. It closes
/// the links of the store for two seconds if it gets one. While it is a member, the others keep a data format that
/// this release can open.
/// </summary>
internal static class Predecessor
{
    /// <summary>Whether the event is a new link to such a member.</summary>
    public static bool Opens(in PeerEvent link) =>
        link.Kind == PeerEventKind.LinkUp && link.FeatureLevel <= LinkLevel.Predecessor;
}
