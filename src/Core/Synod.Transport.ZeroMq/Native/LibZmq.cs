using System.Reflection;
using System.Runtime.InteropServices;

namespace Synod.Transport.ZeroMq.Native;

/// <summary>The functions of libzmq 4.3 that the links use.</summary>
internal static unsafe partial class LibZmq
{
    public const int DontWait = 1;
    public const int SendMore = 2;
    public const short PollIn = 1;

    /// <summary>The length of a key as text, including the terminating zero.</summary>
    public const int KeyTextBytes = 41;

    private const string Library = "libzmq";

    private const string MacFile = "libzmq.5.dylib";
    private const string Alternative = "use peer URLs with http: instead of zmq+tcp: and zmq+ipc:";

    /// <summary>Homebrew on Apple's and on Intel's processors, and MacPorts. macOS does not search them.</summary>
    private static readonly string[] MacFolders = ["/opt/homebrew/lib", "/usr/local/lib", "/opt/local/lib"];

    static LibZmq() => NativeLibrary.SetDllImportResolver(typeof(LibZmq).Assembly, Resolve);

    [LibraryImport(Library, EntryPoint = "zmq_ctx_new")]
    public static partial nint ContextNew();

    [LibraryImport(Library, EntryPoint = "zmq_ctx_term", SetLastError = true)]
    public static partial int ContextTerminate(nint context);

    [LibraryImport(Library, EntryPoint = "zmq_socket", SetLastError = true)]
    public static partial nint SocketNew(ZmqContext context, int type);

    [LibraryImport(Library, EntryPoint = "zmq_close", SetLastError = true)]
    public static partial int Close(nint socket);

    [LibraryImport(Library, EntryPoint = "zmq_setsockopt", SetLastError = true)]
    public static partial int SetOption(ZmqSocket socket, int option, void* value, nuint bytes);

    [LibraryImport(Library, EntryPoint = "zmq_getsockopt", SetLastError = true)]
    public static partial int GetOption(ZmqSocket socket, int option, void* value, nuint* bytes);

    [LibraryImport(Library, EntryPoint = "zmq_bind", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int Bind(ZmqSocket socket, string endpoint);

    [LibraryImport(
        Library, EntryPoint = "zmq_connect", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int Connect(ZmqSocket socket, string endpoint);

    [LibraryImport(
        Library, EntryPoint = "zmq_socket_monitor", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int Monitor(ZmqSocket socket, string? endpoint, int events);

    [LibraryImport(Library, EntryPoint = "zmq_msg_init")]
    [SuppressGCTransition]
    public static partial int MessageInit(ZmqMessage* message);

    [LibraryImport(Library, EntryPoint = "zmq_msg_init_size", SetLastError = true)]
    public static partial int MessageInitSize(ZmqMessage* message, nuint bytes);

    [LibraryImport(Library, EntryPoint = "zmq_msg_data")]
    [SuppressGCTransition]
    public static partial byte* MessageData(ZmqMessage* message);

    [LibraryImport(Library, EntryPoint = "zmq_msg_size")]
    [SuppressGCTransition]
    public static partial nuint MessageSize(ZmqMessage* message);

    [LibraryImport(Library, EntryPoint = "zmq_msg_more")]
    [SuppressGCTransition]
    public static partial int MessageHasMore(ZmqMessage* message);

    [LibraryImport(Library, EntryPoint = "zmq_msg_get")]
    public static partial int MessageGet(ZmqMessage* message, int property);

    [LibraryImport(Library, EntryPoint = "zmq_msg_gets", StringMarshalling = StringMarshalling.Utf8)]
    public static partial byte* MessageGetText(ZmqMessage* message, string property);

    [LibraryImport(Library, EntryPoint = "zmq_msg_send", SetLastError = true)]
    public static partial int MessageSend(ZmqMessage* message, ZmqSocket socket, int flags);

    [LibraryImport(Library, EntryPoint = "zmq_msg_recv", SetLastError = true)]
    public static partial int MessageReceive(ZmqMessage* message, ZmqSocket socket, int flags);

    [LibraryImport(Library, EntryPoint = "zmq_msg_close")]
    public static partial int MessageClose(ZmqMessage* message);

    [LibraryImport(Library, EntryPoint = "zmq_poll", SetLastError = true)]
    public static partial int Poll(ZmqPollItem* items, int count, long timeoutMilliseconds);

    [LibraryImport(Library, EntryPoint = "zmq_curve_keypair", SetLastError = true)]
    public static partial int CurveKeyPair(byte* publicKey, byte* secretKey);

    [LibraryImport(Library, EntryPoint = "zmq_strerror")]
    public static partial byte* ErrorText(int error);

    /// <summary>
    /// The possible files of the library. Runtime packages have the names with a version. The last name is from
    /// development packages.
    /// </summary>
    /// <exception cref="ZeroMqException">The system is Windows, where <see cref="ZmqPollItem"/> differs.</exception>
    internal static string[] FilesOn(OSPlatform system) =>
        system == OSPlatform.Windows ? throw new ZeroMqException($"ZeroMQ needs Linux or macOS: {Alternative}")
        : system == OSPlatform.OSX ? [MacFile, .. MacFolders.Select(static folder => $"{folder}/{MacFile}"), Library]
        : ["libzmq.so.5", Library];

    /// <summary>Loads the first of these files that exists.</summary>
    /// <exception cref="ZeroMqException">
    /// None of the files exists; the message names the package to install.
    /// </exception>
    internal static nint Load(IEnumerable<string> files)
    {
        foreach (var file in files)
        {
            if (NativeLibrary.TryLoad(file, typeof(LibZmq).Assembly, null, out var library))
            {
                return library;
            }
        }
        throw new ZeroMqException(
            "ZeroMQ is not installed on this machine: install the package libzmq5 (Debian, Ubuntu), libzmq (Alpine) "
            + $"or zeromq (Fedora, Homebrew), or {Alternative}");
    }

    private static nint Resolve(string name, Assembly assembly, DllImportSearchPath? path) =>
        name != Library ? 0 : Load(FilesOn(
            OperatingSystem.IsWindows() ? OSPlatform.Windows
            : OperatingSystem.IsMacOS() ? OSPlatform.OSX
            : OSPlatform.Linux));
}

/// <summary>A <c>zmq_msg_t</c>: 64 opaque bytes.</summary>
[StructLayout(LayoutKind.Sequential)]
internal unsafe struct ZmqMessage
{
    private fixed ulong _opaque[8];
}

/// <summary>A <c>zmq_pollitem_t</c> as on Unix, where a file descriptor is an int.</summary>
[StructLayout(LayoutKind.Sequential)]
internal struct ZmqPollItem
{
    public nint Socket;
    public int FileDescriptor;
    public short Events;
    public short Occurred;
}
