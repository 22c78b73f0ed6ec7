using System.Text;

namespace Synod.Api.Redis.Members;

/// <summary>
/// The names under which clients have asked for the master. A client ignores an event with another name. It may ask one
/// member and listen to another, so the members share the names.
/// </summary>
internal sealed class MasterNames
{
    /// <summary>The name in the list of masters. It is that of Redis's example.</summary>
    public const string Listed = "mymaster";

    /// <summary>A further name replaces the one that was not asked for the longest time.</summary>
    private const int NamesMax = 64;

    private const int NameBytesMax = 256;

    private readonly Lock _gate = new();
    private readonly List<string> _names = [];
    private readonly MemberMessages _members;

    public MasterNames(MemberMessages members)
    {
        _members = members;
        members.Handle(MemberMessage.KeepMasterNames, fields =>
        {
            foreach (var name in fields)
            {
                AddHere(name.Span);
            }
            return default;
        });
        members.HaveChanged += _ => Share(Asked); // A member that has restarted has no names.
    }

    /// <summary>Each character is one byte.</summary>
    public string[] Asked
    {
        get
        {
            lock (_gate)
            {
                return [.. _names];
            }
        }
    }

    public void Add(ReadOnlySpan<byte> name)
    {
        if (AddHere(name))
        {
            Share([Encoding.Latin1.GetString(name)]);
        }
    }

    /// <summary>Returns whether the name is new. One with a space is ignored, because events are split there.</summary>
    private bool AddHere(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length > NameBytesMax || bytes.Contains((byte)' '))
        {
            return false;
        }
        var name = Encoding.Latin1.GetString(bytes);
        lock (_gate)
        {
            var isNew = !_names.Remove(name);
            _names.Add(name);
            if (_names.Count > NamesMax)
            {
                _names.RemoveAt(0);
            }
            return isNew;
        }
    }

    /// <summary>A member that misses the message gets the names at the next change of the members.</summary>
    private void Share(string[] names)
    {
        if (names.Length > 0)
        {
            _ = _members.SendAsync(
                MemberMessage.KeepMasterNames, [.. names.Select(static name => Encoding.Latin1.GetBytes(name))]);
        }
    }
}
