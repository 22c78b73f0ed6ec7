using MessagePack;

namespace Synod.Objects.Client.Remote;

/// <summary>The start of a message from a server. The result, the error or the arguments follow.</summary>
/// <param name="Id">The id of the call that it answers.</param>
/// <param name="IsError">For a reply: whether the server has refused the call.</param>
/// <param name="Method">What the server tells the client.</param>
internal readonly record struct ZeoHeader(int Id, bool IsError, string Method)
{
    public bool IsReply => Method == ".reply";

    public static ZeoHeader Read(ref MessagePackReader reader)
    {
        reader.ReadArrayHeader();
        var id = reader.ReadInt32();
        var isError = reader.NextMessagePackType == MessagePackType.Boolean
            ? reader.ReadBoolean()
            : reader.ReadInt32() != 0;
        return new ZeoHeader(id, isError, reader.ReadString() ?? "");
    }
}

/// <summary>Why a server has refused a call.</summary>
/// <param name="Name">The class of the exception in Python.</param>
/// <param name="Message">The texts among its arguments, or else its name.</param>
internal sealed record ZeoRefusal(string Name, string Message)
{
    /// <summary>Whether an object was changed or removed by others.</summary>
    public bool IsConflict => Name.EndsWith("ConflictError", StringComparison.Ordinal) || IsMissing;

    /// <summary>Whether an object or a blob does not exist.</summary>
    public bool IsMissing => Name.EndsWith("POSKeyError", StringComparison.Ordinal);

    public static ZeoRefusal Read(ref MessagePackReader reader)
    {
        reader.ReadArrayHeader();
        var name = reader.ReadString() ?? "";
        var texts = new List<string>();
        if (reader.NextMessagePackType == MessagePackType.Array)
        {
            for (var left = reader.ReadArrayHeader(); left > 0; left--)
            {
                if (reader.NextMessagePackType == MessagePackType.String)
                {
                    texts.Add(reader.ReadString()!);
                }
                else
                {
                    reader.Skip();
                }
            }
        }
        var message = string.Join(' ', texts);
        return new ZeoRefusal(name, message.Length > 0 ? message : name);
    }
}
