using Synod.Contracts;

namespace Synod.Registers.Core;

/// <summary>
/// A member of the release 0.3.0 knows no message about patches, and no query for a ballot alone. It gets and sends
/// whole values. While it is a member, the others keep a data format that this release can open.
/// </summary>
internal static class Predecessor
{
    public static bool Has(uint linkLevel) => linkLevel <= LinkLevel.Predecessor;
}
