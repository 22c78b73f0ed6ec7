namespace Synod.Protocol.ZeroMq;

/// <summary>The flags in the first byte of a frame (ZMTP 3.0, https://rfc.zeromq.org/spec/23).</summary>
internal static class FrameFlags
{
    /// <summary>Another frame of the same message follows.</summary>
    public const byte More = 1;

    /// <summary>The length has eight bytes instead of one.</summary>
    public const byte Long = 2;

    /// <summary>The frame is a command of the protocol.</summary>
    public const byte Command = 4;

    public const byte All = More | Long | Command;
}
