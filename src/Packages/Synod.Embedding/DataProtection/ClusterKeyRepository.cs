using System.Xml.Linq;
using Microsoft.AspNetCore.DataProtection.Repositories;
using Synod.Client;
using Synod.Client.Coordination;

namespace Synod.DataProtection;

/// <summary>The keys of ASP.NET Core's data protection, shared by all instances of an application.</summary>
/// <remarks>
/// An instance that finds no usable key creates one, and may then not read the keys again for a day. Instances that
/// start together would therefore refuse each other's cookies. So they take turns to find that no key is usable.
/// </remarks>
/// <param name="client">The cluster.</param>
/// <param name="prefix">The prefix of the keys.</param>
/// <param name="turnMax">How long an instance waits for its turn, and keeps it without storing a key.</param>
internal sealed class ClusterKeyRepository(SynodClient client, string prefix, TimeSpan turnMax) : IXmlRepository
{
    /// <summary>Data protection uses a key so long before its activation, because clocks differ.</summary>
    private static readonly TimeSpan ClockSkewMax = TimeSpan.FromMinutes(5);

    private volatile TaskCompletionSource? _stored;
    private volatile Task _turn = Task.CompletedTask;

    public IReadOnlyCollection<XElement> GetAllElements() => ReadInTurnAsync().GetAwaiter().GetResult();

    /// <summary>The name can be empty or used twice, and a replaced key would make its data unreadable.</summary>
    public void StoreElement(XElement element, string friendlyName)
    {
        var key = $"{prefix}{friendlyName}.{Guid.NewGuid():N}";
        var change = new KeyTransaction().Put(key, element.ToString(SaveOptions.DisableFormatting)).UseReserve(key);
        client.Keys.CommitAsync(change).GetAwaiter().GetResult();
        _stored?.TrySetResult();
    }

    /// <summary>Data protection creates a key if the one that was activated last has expired, or was revoked.</summary>
    private static bool HasUsableKey(List<XElement> elements)
    {
        var now = TimeProvider.System.GetUtcNow();
        var key = elements
            .Where(element => element.Name == "key" && !(DateOf(element, "activation") > now + ClockSkewMax))
            .MaxBy(static element => DateOf(element, "activation") ?? DateTimeOffset.MaxValue);
        return key is not null && !(DateOf(key, "expiration") <= now) && !elements.Exists(element =>
            element.Name == "revocation" && (string?)element.Element("key")?.Attribute("id") is var id
            && (id == "*"
                ? DateOf(key, "creation") < DateOf(element, "revocation")
                : id == (string?)key.Attribute("id")));

        static DateTimeOffset? DateOf(XElement element, string name) => (DateTimeOffset?)element.Element(name + "Date");
    }

    private async Task<List<XElement>> ReadInTurnAsync()
    {
        var elements = await ReadAsync().ConfigureAwait(false);
        if (HasUsableKey(elements) || !_turn.IsCompleted)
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
            createsKey = !HasUsableKey(elements);
            return elements;
        }
        finally
        {
            if (held is not null)
            {
                _stored = new(TaskCreationOptions.RunContinuationsAsynchronously);
                _turn = EndTurnAsync(held, createsKey ? _stored.Task : Task.CompletedTask);
            }
        }
    }

    private async Task EndTurnAsync(Ownership held, Task done)
    {
        await done.WaitAsync(turnMax).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await held.DisposeAsync().ConfigureAwait(false);
    }

    private async Task<List<XElement>> ReadAsync() =>
    [
        .. (await client.Keys.ListAsync(KeyRange.Prefix(prefix)).ConfigureAwait(false)).Entries
            .Select(static entry => XElement.Parse(entry.Value.ToString())),
    ];
}
