using Synod.Contracts;
using Synod.Engine.Requests;
using Synod.Engine.Snapshots;
using Synod.KeyValue.Access;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Snapshots;

namespace Synod.KeyValue;

/// <content>Users and roles.</content>
internal sealed partial class OrderedStore : IStateWithSecrets
{
    /// <summary>The users and roles. Unlike the rest of the store, any thread may read this property.</summary>
    public AccessState Access => _space.Access;

    /// <inheritdoc cref="KeyValueOptions.RequiresUsers"/>
    internal bool RequiresUsers { get; set; }

    /// <summary>For reads and watches. A command must not depend on it, because members can differ in it.</summary>
    internal AccessState AccessOfClients => RequiredUsers.ForClients(Access, RequiresUsers);

    /// <inheritdoc cref="Versions.KeySpace.AttachesKeys"/>
    internal bool AttachesKeys => _space.AttachesKeys;

    ISnapshotCursor IStateWithSecrets.OpenWithoutSecrets() => new StoreCursor(_space, withSecrets: false);

    internal bool AreKeysOfLeaseIn(long id, KeySet keys) => _leases.AreKeysIn(id, keys);

    /// <summary>
    /// Decides about a valid command at its position in the log. The member that received it may not have known the
    /// latest users and roles.
    /// </summary>
    private StoreError Authorize(ReadOnlySpan<byte> command)
    {
        if (!Access.IsEnabled)
        {
            return StoreError.None;
        }
        var rights = RightsOfCaller(command);
        return rights.MayRun(command, this) ? StoreError.None : rights.Refusal switch
        {
            Failure.NotAuthenticated => StoreError.NotAuthenticated,
            Failure.BadCredentials => StoreError.BadCredentials,
            _ => StoreError.NotAllowed,
        };
    }

    private Rights RightsOfCaller(ReadOnlySpan<byte> command)
    {
        var reader = new CommandReader(command);
        reader.Begin();
        return Access.RightsOf(reader.Caller);
    }
}
