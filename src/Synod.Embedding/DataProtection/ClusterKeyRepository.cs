using System.Xml.Linq;
using Microsoft.AspNetCore.DataProtection.Repositories;
using Synod.Client;

namespace Synod.DataProtection;

/// <summary>The keys of ASP.NET Core's data protection, shared by all instances of an application.</summary>
/// <param name="keys">The cluster.</param>
/// <param name="prefix">The prefix of the keys.</param>
internal sealed class ClusterKeyRepository(IKeys keys, string prefix) : IXmlRepository
{
    public IReadOnlyCollection<XElement> GetAllElements() =>
        [.. keys.ListAsync(KeyRange.Prefix(prefix)).GetAwaiter().GetResult().Entries
            .Select(static entry => XElement.Parse(entry.Value.ToString()))];

    /// <summary>The name can be empty or used twice, and a replaced key would make its data unreadable.</summary>
    public void StoreElement(XElement element, string friendlyName) =>
        keys.PutAsync($"{prefix}{friendlyName}.{Guid.NewGuid():N}", element.ToString(SaveOptions.DisableFormatting))
            .GetAwaiter().GetResult().EnsureDone();
}
