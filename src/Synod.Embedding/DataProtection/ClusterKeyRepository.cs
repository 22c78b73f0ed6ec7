using System.Xml.Linq;
using Microsoft.AspNetCore.DataProtection.Repositories;
using Synod.Client;
using Synod.Client.Coordination;

namespace Synod.DataProtection;

/// <summary>The keys of ASP.NET Core's data protection, shared by all instances of an application.</summary>
/// <remarks>
/// An instance that finds no key creates one, and may then not read the keys again for a day. Instances that start
/// together would therefore refuse each other's cookies. So they take turns to find the repository empty.
/// </remarks>
/// <param name="client">The cluster.</param>
/// <param name="prefix">The prefix of the keys.</param>
/// <param name="turnMax">How long an instance waits for its turn, and keeps it without storing a key.</param>
internal sealed class ClusterKeyRepository(SynodClient client, string prefix, TimeSpan turnMax) : IXmlRepository
{
    private readonly TaskCompletionSource _stored = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile Task _turn = Task.CompletedTask;

    public IReadOnlyCollection<XElement> GetAllElements() => ReadInTurnAsync().GetAwaiter().GetResult();

    /// <summary>The name can be empty or used twice, and a replaced key would make its data unreadable.</summary>
    public void StoreElement(XElement element, string friendlyName)
    {
        var key = $"{prefix}{friendlyName}.{Guid.NewGuid():N}";
        client.Keys.PutAsync(key, element.ToString(SaveOptions.DisableFormatting))
            .GetAwaiter().GetResult().EnsureDone();
        _stored.TrySetResult();
    }

    private async Task<List<XElement>> ReadInTurnAsync()
    {
        var elements = await ReadAsync().ConfigureAwait(false);
        if (elements.Count > 0 || !_turn.IsCompleted)
        {
            return elements;
        }
        var held = await client.Queue.TryEnterAsync(
            prefix + "first-key", default, OwnershipMode.Exclusive, turnMax, CancellationToken.None)
            .ConfigureAwait(false);
        var createsKey = false;
        try
        {
            elements = await ReadAsync().ConfigureAwait(false);
            createsKey = elements.Count == 0;
            return elements;
        }
        finally
        {
            if (held is not null)
            {
                _turn = EndTurnAsync(held, createsKey ? _stored.Task : Task.CompletedTask);
            }
        }
    }

    private async Task EndTurnAsync(Ownership held, Task done)
    {
        await done.WaitAsync(turnMax).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await held.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>The keys with a lease belong to the lock.</summary>
    private async Task<List<XElement>> ReadAsync() =>
    [
        .. (await client.Keys.ListAsync(KeyRange.Prefix(prefix)).ConfigureAwait(false)).Entries
            .Where(static entry => entry.LeaseId == 0).Select(static entry => XElement.Parse(entry.Value.ToString())),
    ];
}
