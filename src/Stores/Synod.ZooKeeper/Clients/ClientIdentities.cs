using System.Security.Cryptography;
using System.Text;
using Synod.Contracts.Messages;
using Synod.ZooKeeper.Protocol;
using Synod.ZooKeeper.Tree;

namespace Synod.ZooKeeper.Clients;

/// <summary>
/// The identities that ACLs can name. They belong to a connection, and travel in each of its commands.
/// </summary>
internal sealed class ClientIdentities
{
    public const int BytesMax = 4096;

    private readonly ByteWriter _list = new(32);
    private readonly bool _hasCertificate;

    /// <param name="address">The IP address of the client, or null.</param>
    /// <param name="subject">The subject of its verified certificate, or null.</param>
    public ClientIdentities(string? address, string? subject)
    {
        _ = address is not null && TryAdd(Acls.Ip, Encoding.UTF8.GetBytes(address));
        _hasCertificate = subject is not null && TryAdd(Acls.X509, Encoding.UTF8.GetBytes(subject));
    }

    public ReadOnlySpan<byte> List => _list.Span;

    /// <summary>Reads the body of an auth request.</summary>
    public static ReadOnlySpan<byte> ReadCredentials(ReadOnlySpan<byte> body, out ReadOnlySpan<byte> scheme)
    {
        var reader = new JuteReader(body);
        reader.Int();
        scheme = reader.Buffer();
        var credentials = reader.Buffer();
        scheme = reader.IsBad ? default : scheme;
        return credentials;
    }

    public bool TryAuthenticate(ReadOnlySpan<byte> body)
    {
        var credentials = ReadCredentials(body, out var scheme);
        if (!scheme.SequenceEqual(Acls.Digest))
        {
            return scheme.SequenceEqual(Acls.Ip) || (scheme.SequenceEqual(Acls.X509) && _hasCertificate);
        }
#pragma warning disable CA5350 // Clients compute the ids in their ACLs with this hash.
        var hash = Encoding.ASCII.GetBytes(Convert.ToBase64String(SHA1.HashData(credentials)));
#pragma warning restore CA5350
        return TryAdd(scheme, [.. Acls.UserOf(credentials), (byte)':', .. hash]);
    }

    /// <summary>Writes the reply to whoAmI.</summary>
    public void WriteUsers(ByteWriter into)
    {
        var count = 0;
        into.Int(count);
        for (var own = new JuteReader(List); !own.Rest.IsEmpty; into.PatchInt(0, ++count))
        {
            var scheme = own.Buffer();
            var id = own.Buffer();
            into.Buffer(scheme);
            into.Buffer(scheme.SequenceEqual(Acls.Digest) ? Acls.UserOf(id) : id);
        }
    }

    private bool TryAdd(ReadOnlySpan<byte> scheme, ReadOnlySpan<byte> id)
    {
        for (var own = new JuteReader(List); !own.Rest.IsEmpty;)
        {
            if (own.Buffer().SequenceEqual(scheme) & own.Buffer().SequenceEqual(id))
            {
                return true;
            }
        }
        if (_list.Length + (2 * sizeof(int)) + scheme.Length + id.Length > BytesMax)
        {
            return false;
        }
        _list.Buffer(scheme);
        _list.Buffer(id);
        return true;
    }
}
