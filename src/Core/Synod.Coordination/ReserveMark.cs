// In the client library, a namespace Synod.KeyValue would hide etcd's message KeyValue.
#pragma warning disable IDE0130
namespace Synod.Coordination;
#pragma warning restore IDE0130

/// <summary>
/// A transaction asks for the reserve of a full store by the condition that a key does not have this version. That is
/// always true, so etcd and older releases run the same transaction.
/// </summary>
internal static class ReserveMark
{
    public const long Version = -28;
}
