import * as $protobuf from "protobufjs/minimal.js";
import Long = require("long");

/** Namespace skein. */
export namespace skein {

    /** Namespace v1. */
    namespace v1 {

        /**
         * Properties of an Entry.
         * @deprecated Use skein.v1.Entry.$Properties instead.
         */
        interface IEntry extends skein.v1.Entry.$Properties {
        }

        /** Represents an Entry. */
        class Entry {

            /**
             * Constructs a new Entry.
             * @param [properties] Properties to set
             */
            constructor(properties?: skein.v1.Entry.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Entry nowMs. */
            nowMs: number;

            /** Entry changes. */
            changes: skein.v1.Change.$Properties[];

            /** Entry shared. */
            shared: Uint8Array[];

            /**
             * Creates a new Entry instance using the specified properties.
             * @param [properties] Properties to set
             * @returns Entry instance
             */
            static create(properties: skein.v1.Entry.$Shape): skein.v1.Entry & skein.v1.Entry.$Shape;
            static create(properties?: skein.v1.Entry.$Properties): skein.v1.Entry;

            /**
             * Encodes the specified Entry message. Does not implicitly {@link skein.v1.Entry.verify|verify} messages.
             * @param message Entry message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: skein.v1.Entry.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an Entry message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {skein.v1.Entry & skein.v1.Entry.$Shape} Entry
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): skein.v1.Entry & skein.v1.Entry.$Shape;

            /**
             * Gets the type url for Entry
             * @param [prefix] Custom type url prefix, defaults to `"type.googleapis.com"`
             * @returns The type url
             */
            static getTypeUrl(prefix?: string): string;
        }

        namespace Entry {

            /** Properties of an Entry. */
            interface $Properties {

                /** Entry nowMs */
                nowMs?: (number|null);

                /** Entry changes */
                changes?: (skein.v1.Change.$Properties[]|null);

                /** Entry shared */
                shared?: (Uint8Array[]|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of an Entry. */
            type $Shape = skein.v1.Entry.$Properties;
        }

        /**
         * Properties of a Change.
         * @deprecated Use skein.v1.Change.$Properties instead.
         */
        interface IChange extends skein.v1.Change.$Properties {
        }

        /** Represents a Change. */
        class Change {

            /**
             * Constructs a new Change.
             * @param [properties] Properties to set
             */
            constructor(properties?: skein.v1.Change.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Change table. */
            table: string;

            /** Change id. */
            id: string;

            /** Change row. */
            row: Uint8Array;

            /** Change shared. */
            shared: number;

            /** Change format. */
            format: number;

            /**
             * Creates a new Change instance using the specified properties.
             * @param [properties] Properties to set
             * @returns Change instance
             */
            static create(properties: skein.v1.Change.$Shape): skein.v1.Change & skein.v1.Change.$Shape;
            static create(properties?: skein.v1.Change.$Properties): skein.v1.Change;

            /**
             * Encodes the specified Change message. Does not implicitly {@link skein.v1.Change.verify|verify} messages.
             * @param message Change message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: skein.v1.Change.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a Change message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {skein.v1.Change & skein.v1.Change.$Shape} Change
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): skein.v1.Change & skein.v1.Change.$Shape;

            /**
             * Gets the type url for Change
             * @param [prefix] Custom type url prefix, defaults to `"type.googleapis.com"`
             * @returns The type url
             */
            static getTypeUrl(prefix?: string): string;
        }

        namespace Change {

            /** Properties of a Change. */
            interface $Properties {

                /** Change table */
                table?: (string|null);

                /** Change id */
                id?: (string|null);

                /** Change row */
                row?: (Uint8Array|null);

                /** Change shared */
                shared?: (number|null);

                /** Change format */
                format?: (number|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a Change. */
            type $Shape = skein.v1.Change.$Properties;
        }

        /**
         * Properties of a GetRootRequest.
         * @deprecated Use skein.v1.GetRootRequest.$Properties instead.
         */
        interface IGetRootRequest extends skein.v1.GetRootRequest.$Properties {
        }

        /** Represents a GetRootRequest. */
        class GetRootRequest {

            /**
             * Constructs a new GetRootRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: skein.v1.GetRootRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /**
             * Creates a new GetRootRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns GetRootRequest instance
             */
            static create(properties: skein.v1.GetRootRequest.$Shape): skein.v1.GetRootRequest & skein.v1.GetRootRequest.$Shape;
            static create(properties?: skein.v1.GetRootRequest.$Properties): skein.v1.GetRootRequest;

            /**
             * Encodes the specified GetRootRequest message. Does not implicitly {@link skein.v1.GetRootRequest.verify|verify} messages.
             * @param message GetRootRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: skein.v1.GetRootRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a GetRootRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {skein.v1.GetRootRequest & skein.v1.GetRootRequest.$Shape} GetRootRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): skein.v1.GetRootRequest & skein.v1.GetRootRequest.$Shape;

            /**
             * Gets the type url for GetRootRequest
             * @param [prefix] Custom type url prefix, defaults to `"type.googleapis.com"`
             * @returns The type url
             */
            static getTypeUrl(prefix?: string): string;
        }

        namespace GetRootRequest {

            /** Properties of a GetRootRequest. */
            interface $Properties {

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a GetRootRequest. */
            type $Shape = skein.v1.GetRootRequest.$Properties;
        }

        /**
         * Properties of a GetRootResponse.
         * @deprecated Use skein.v1.GetRootResponse.$Properties instead.
         */
        interface IGetRootResponse extends skein.v1.GetRootResponse.$Properties {
        }

        /** Represents a GetRootResponse. */
        class GetRootResponse {

            /**
             * Constructs a new GetRootResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: skein.v1.GetRootResponse.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** GetRootResponse certificate. */
            certificate: string;

            /**
             * Creates a new GetRootResponse instance using the specified properties.
             * @param [properties] Properties to set
             * @returns GetRootResponse instance
             */
            static create(properties: skein.v1.GetRootResponse.$Shape): skein.v1.GetRootResponse & skein.v1.GetRootResponse.$Shape;
            static create(properties?: skein.v1.GetRootResponse.$Properties): skein.v1.GetRootResponse;

            /**
             * Encodes the specified GetRootResponse message. Does not implicitly {@link skein.v1.GetRootResponse.verify|verify} messages.
             * @param message GetRootResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: skein.v1.GetRootResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a GetRootResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {skein.v1.GetRootResponse & skein.v1.GetRootResponse.$Shape} GetRootResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): skein.v1.GetRootResponse & skein.v1.GetRootResponse.$Shape;

            /**
             * Gets the type url for GetRootResponse
             * @param [prefix] Custom type url prefix, defaults to `"type.googleapis.com"`
             * @returns The type url
             */
            static getTypeUrl(prefix?: string): string;
        }

        namespace GetRootResponse {

            /** Properties of a GetRootResponse. */
            interface $Properties {

                /** GetRootResponse certificate */
                certificate?: (string|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a GetRootResponse. */
            type $Shape = skein.v1.GetRootResponse.$Properties;
        }

        /**
         * Properties of an IssueRequest.
         * @deprecated Use skein.v1.IssueRequest.$Properties instead.
         */
        interface IIssueRequest extends skein.v1.IssueRequest.$Properties {
        }

        /** Represents an IssueRequest. */
        class IssueRequest {

            /**
             * Constructs a new IssueRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: skein.v1.IssueRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** IssueRequest request. */
            request: string;

            /** IssueRequest token. */
            token: string;

            /** IssueRequest availability. */
            availability: string;

            /** IssueRequest dataPathAddress. */
            dataPathAddress: string;

            /** IssueRequest description. */
            description: Uint8Array;

            /** IssueRequest expiredCertificate. */
            expiredCertificate: string;

            /** IssueRequest noVote. */
            noVote: boolean;

            /**
             * Creates a new IssueRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns IssueRequest instance
             */
            static create(properties: skein.v1.IssueRequest.$Shape): skein.v1.IssueRequest & skein.v1.IssueRequest.$Shape;
            static create(properties?: skein.v1.IssueRequest.$Properties): skein.v1.IssueRequest;

            /**
             * Encodes the specified IssueRequest message. Does not implicitly {@link skein.v1.IssueRequest.verify|verify} messages.
             * @param message IssueRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: skein.v1.IssueRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an IssueRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {skein.v1.IssueRequest & skein.v1.IssueRequest.$Shape} IssueRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): skein.v1.IssueRequest & skein.v1.IssueRequest.$Shape;

            /**
             * Gets the type url for IssueRequest
             * @param [prefix] Custom type url prefix, defaults to `"type.googleapis.com"`
             * @returns The type url
             */
            static getTypeUrl(prefix?: string): string;
        }

        namespace IssueRequest {

            /** Properties of an IssueRequest. */
            interface $Properties {

                /** IssueRequest request */
                request?: (string|null);

                /** IssueRequest token */
                token?: (string|null);

                /** IssueRequest availability */
                availability?: (string|null);

                /** IssueRequest dataPathAddress */
                dataPathAddress?: (string|null);

                /** IssueRequest description */
                description?: (Uint8Array|null);

                /** IssueRequest expiredCertificate */
                expiredCertificate?: (string|null);

                /** IssueRequest noVote */
                noVote?: (boolean|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of an IssueRequest. */
            type $Shape = skein.v1.IssueRequest.$Properties;
        }

        /**
         * Properties of an IssueResponse.
         * @deprecated Use skein.v1.IssueResponse.$Properties instead.
         */
        interface IIssueResponse extends skein.v1.IssueResponse.$Properties {
        }

        /** Represents an IssueResponse. */
        class IssueResponse {

            /**
             * Constructs a new IssueResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: skein.v1.IssueResponse.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** IssueResponse nodeId. */
            nodeId: string;

            /** IssueResponse clusterId. */
            clusterId: string;

            /** IssueResponse role. */
            role: string;

            /** IssueResponse certificate. */
            certificate: string;

            /** IssueResponse rootCertificate. */
            rootCertificate: string;

            /** IssueResponse managers. */
            managers: skein.v1.ManagerAddress.$Properties[];

            /** IssueResponse awaitsEncryption. */
            awaitsEncryption: boolean;

            /**
             * Creates a new IssueResponse instance using the specified properties.
             * @param [properties] Properties to set
             * @returns IssueResponse instance
             */
            static create(properties: skein.v1.IssueResponse.$Shape): skein.v1.IssueResponse & skein.v1.IssueResponse.$Shape;
            static create(properties?: skein.v1.IssueResponse.$Properties): skein.v1.IssueResponse;

            /**
             * Encodes the specified IssueResponse message. Does not implicitly {@link skein.v1.IssueResponse.verify|verify} messages.
             * @param message IssueResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: skein.v1.IssueResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an IssueResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {skein.v1.IssueResponse & skein.v1.IssueResponse.$Shape} IssueResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): skein.v1.IssueResponse & skein.v1.IssueResponse.$Shape;

            /**
             * Gets the type url for IssueResponse
             * @param [prefix] Custom type url prefix, defaults to `"type.googleapis.com"`
             * @returns The type url
             */
            static getTypeUrl(prefix?: string): string;
        }

        namespace IssueResponse {

            /** Properties of an IssueResponse. */
            interface $Properties {

                /** IssueResponse nodeId */
                nodeId?: (string|null);

                /** IssueResponse clusterId */
                clusterId?: (string|null);

                /** IssueResponse role */
                role?: (string|null);

                /** IssueResponse certificate */
                certificate?: (string|null);

                /** IssueResponse rootCertificate */
                rootCertificate?: (string|null);

                /** IssueResponse managers */
                managers?: (skein.v1.ManagerAddress.$Properties[]|null);

                /** IssueResponse awaitsEncryption */
                awaitsEncryption?: (boolean|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of an IssueResponse. */
            type $Shape = skein.v1.IssueResponse.$Properties;
        }

        /**
         * Properties of a CheckJoinRequest.
         * @deprecated Use skein.v1.CheckJoinRequest.$Properties instead.
         */
        interface ICheckJoinRequest extends skein.v1.CheckJoinRequest.$Properties {
        }

        /** Represents a CheckJoinRequest. */
        class CheckJoinRequest {

            /**
             * Constructs a new CheckJoinRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: skein.v1.CheckJoinRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /**
             * Creates a new CheckJoinRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns CheckJoinRequest instance
             */
            static create(properties: skein.v1.CheckJoinRequest.$Shape): skein.v1.CheckJoinRequest & skein.v1.CheckJoinRequest.$Shape;
            static create(properties?: skein.v1.CheckJoinRequest.$Properties): skein.v1.CheckJoinRequest;

            /**
             * Encodes the specified CheckJoinRequest message. Does not implicitly {@link skein.v1.CheckJoinRequest.verify|verify} messages.
             * @param message CheckJoinRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: skein.v1.CheckJoinRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a CheckJoinRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {skein.v1.CheckJoinRequest & skein.v1.CheckJoinRequest.$Shape} CheckJoinRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): skein.v1.CheckJoinRequest & skein.v1.CheckJoinRequest.$Shape;

            /**
             * Gets the type url for CheckJoinRequest
             * @param [prefix] Custom type url prefix, defaults to `"type.googleapis.com"`
             * @returns The type url
             */
            static getTypeUrl(prefix?: string): string;
        }

        namespace CheckJoinRequest {

            /** Properties of a CheckJoinRequest. */
            interface $Properties {

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a CheckJoinRequest. */
            type $Shape = skein.v1.CheckJoinRequest.$Properties;
        }

        /**
         * Properties of a CheckJoinResponse.
         * @deprecated Use skein.v1.CheckJoinResponse.$Properties instead.
         */
        interface ICheckJoinResponse extends skein.v1.CheckJoinResponse.$Properties {
        }

        /** Represents a CheckJoinResponse. */
        class CheckJoinResponse {

            /**
             * Constructs a new CheckJoinResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: skein.v1.CheckJoinResponse.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** CheckJoinResponse waitingFor. */
            waitingFor: string[];

            /**
             * Creates a new CheckJoinResponse instance using the specified properties.
             * @param [properties] Properties to set
             * @returns CheckJoinResponse instance
             */
            static create(properties: skein.v1.CheckJoinResponse.$Shape): skein.v1.CheckJoinResponse & skein.v1.CheckJoinResponse.$Shape;
            static create(properties?: skein.v1.CheckJoinResponse.$Properties): skein.v1.CheckJoinResponse;

            /**
             * Encodes the specified CheckJoinResponse message. Does not implicitly {@link skein.v1.CheckJoinResponse.verify|verify} messages.
             * @param message CheckJoinResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: skein.v1.CheckJoinResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a CheckJoinResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {skein.v1.CheckJoinResponse & skein.v1.CheckJoinResponse.$Shape} CheckJoinResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): skein.v1.CheckJoinResponse & skein.v1.CheckJoinResponse.$Shape;

            /**
             * Gets the type url for CheckJoinResponse
             * @param [prefix] Custom type url prefix, defaults to `"type.googleapis.com"`
             * @returns The type url
             */
            static getTypeUrl(prefix?: string): string;
        }

        namespace CheckJoinResponse {

            /** Properties of a CheckJoinResponse. */
            interface $Properties {

                /** CheckJoinResponse waitingFor */
                waitingFor?: (string[]|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a CheckJoinResponse. */
            type $Shape = skein.v1.CheckJoinResponse.$Properties;
        }

        /**
         * Properties of a ManagerAddress.
         * @deprecated Use skein.v1.ManagerAddress.$Properties instead.
         */
        interface IManagerAddress extends skein.v1.ManagerAddress.$Properties {
        }

        /** Represents a ManagerAddress. */
        class ManagerAddress {

            /**
             * Constructs a new ManagerAddress.
             * @param [properties] Properties to set
             */
            constructor(properties?: skein.v1.ManagerAddress.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** ManagerAddress nodeId. */
            nodeId: string;

            /** ManagerAddress address. */
            address: string;

            /**
             * Creates a new ManagerAddress instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ManagerAddress instance
             */
            static create(properties: skein.v1.ManagerAddress.$Shape): skein.v1.ManagerAddress & skein.v1.ManagerAddress.$Shape;
            static create(properties?: skein.v1.ManagerAddress.$Properties): skein.v1.ManagerAddress;

            /**
             * Encodes the specified ManagerAddress message. Does not implicitly {@link skein.v1.ManagerAddress.verify|verify} messages.
             * @param message ManagerAddress message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: skein.v1.ManagerAddress.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ManagerAddress message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {skein.v1.ManagerAddress & skein.v1.ManagerAddress.$Shape} ManagerAddress
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): skein.v1.ManagerAddress & skein.v1.ManagerAddress.$Shape;

            /**
             * Gets the type url for ManagerAddress
             * @param [prefix] Custom type url prefix, defaults to `"type.googleapis.com"`
             * @returns The type url
             */
            static getTypeUrl(prefix?: string): string;
        }

        namespace ManagerAddress {

            /** Properties of a ManagerAddress. */
            interface $Properties {

                /** ManagerAddress nodeId */
                nodeId?: (string|null);

                /** ManagerAddress address */
                address?: (string|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ManagerAddress. */
            type $Shape = skein.v1.ManagerAddress.$Properties;
        }

        /**
         * Properties of a FormerKeyRequest.
         * @deprecated Use skein.v1.FormerKeyRequest.$Properties instead.
         */
        interface IFormerKeyRequest extends skein.v1.FormerKeyRequest.$Properties {
        }

        /** Represents a FormerKeyRequest. */
        class FormerKeyRequest {

            /**
             * Constructs a new FormerKeyRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: skein.v1.FormerKeyRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** FormerKeyRequest nodeId. */
            nodeId: string;

            /** FormerKeyRequest lockedBy. */
            lockedBy: string;

            /** FormerKeyRequest nonce. */
            nonce: Uint8Array;

            /** FormerKeyRequest proof. */
            proof: Uint8Array;

            /**
             * Creates a new FormerKeyRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns FormerKeyRequest instance
             */
            static create(properties: skein.v1.FormerKeyRequest.$Shape): skein.v1.FormerKeyRequest & skein.v1.FormerKeyRequest.$Shape;
            static create(properties?: skein.v1.FormerKeyRequest.$Properties): skein.v1.FormerKeyRequest;

            /**
             * Encodes the specified FormerKeyRequest message. Does not implicitly {@link skein.v1.FormerKeyRequest.verify|verify} messages.
             * @param message FormerKeyRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: skein.v1.FormerKeyRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a FormerKeyRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {skein.v1.FormerKeyRequest & skein.v1.FormerKeyRequest.$Shape} FormerKeyRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): skein.v1.FormerKeyRequest & skein.v1.FormerKeyRequest.$Shape;

            /**
             * Gets the type url for FormerKeyRequest
             * @param [prefix] Custom type url prefix, defaults to `"type.googleapis.com"`
             * @returns The type url
             */
            static getTypeUrl(prefix?: string): string;
        }

        namespace FormerKeyRequest {

            /** Properties of a FormerKeyRequest. */
            interface $Properties {

                /** FormerKeyRequest nodeId */
                nodeId?: (string|null);

                /** FormerKeyRequest lockedBy */
                lockedBy?: (string|null);

                /** FormerKeyRequest nonce */
                nonce?: (Uint8Array|null);

                /** FormerKeyRequest proof */
                proof?: (Uint8Array|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a FormerKeyRequest. */
            type $Shape = skein.v1.FormerKeyRequest.$Properties;
        }

        /**
         * Properties of a FormerKeyResponse.
         * @deprecated Use skein.v1.FormerKeyResponse.$Properties instead.
         */
        interface IFormerKeyResponse extends skein.v1.FormerKeyResponse.$Properties {
        }

        /** Represents a FormerKeyResponse. */
        class FormerKeyResponse {

            /**
             * Constructs a new FormerKeyResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: skein.v1.FormerKeyResponse.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** FormerKeyResponse sealed. */
            sealed: Uint8Array;

            /**
             * Creates a new FormerKeyResponse instance using the specified properties.
             * @param [properties] Properties to set
             * @returns FormerKeyResponse instance
             */
            static create(properties: skein.v1.FormerKeyResponse.$Shape): skein.v1.FormerKeyResponse & skein.v1.FormerKeyResponse.$Shape;
            static create(properties?: skein.v1.FormerKeyResponse.$Properties): skein.v1.FormerKeyResponse;

            /**
             * Encodes the specified FormerKeyResponse message. Does not implicitly {@link skein.v1.FormerKeyResponse.verify|verify} messages.
             * @param message FormerKeyResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: skein.v1.FormerKeyResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a FormerKeyResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {skein.v1.FormerKeyResponse & skein.v1.FormerKeyResponse.$Shape} FormerKeyResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): skein.v1.FormerKeyResponse & skein.v1.FormerKeyResponse.$Shape;

            /**
             * Gets the type url for FormerKeyResponse
             * @param [prefix] Custom type url prefix, defaults to `"type.googleapis.com"`
             * @returns The type url
             */
            static getTypeUrl(prefix?: string): string;
        }

        namespace FormerKeyResponse {

            /** Properties of a FormerKeyResponse. */
            interface $Properties {

                /** FormerKeyResponse sealed */
                sealed?: (Uint8Array|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a FormerKeyResponse. */
            type $Shape = skein.v1.FormerKeyResponse.$Properties;
        }

        /**
         * Properties of a JoinManagerRequest.
         * @deprecated Use skein.v1.JoinManagerRequest.$Properties instead.
         */
        interface IJoinManagerRequest extends skein.v1.JoinManagerRequest.$Properties {
        }

        /** Represents a JoinManagerRequest. */
        class JoinManagerRequest {

            /**
             * Constructs a new JoinManagerRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: skein.v1.JoinManagerRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** JoinManagerRequest address. */
            address: string;

            /** JoinManagerRequest raftId. */
            raftId: number;

            /** JoinManagerRequest returns. */
            returns: boolean;

            /**
             * Creates a new JoinManagerRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns JoinManagerRequest instance
             */
            static create(properties: skein.v1.JoinManagerRequest.$Shape): skein.v1.JoinManagerRequest & skein.v1.JoinManagerRequest.$Shape;
            static create(properties?: skein.v1.JoinManagerRequest.$Properties): skein.v1.JoinManagerRequest;

            /**
             * Encodes the specified JoinManagerRequest message. Does not implicitly {@link skein.v1.JoinManagerRequest.verify|verify} messages.
             * @param message JoinManagerRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: skein.v1.JoinManagerRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a JoinManagerRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {skein.v1.JoinManagerRequest & skein.v1.JoinManagerRequest.$Shape} JoinManagerRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): skein.v1.JoinManagerRequest & skein.v1.JoinManagerRequest.$Shape;

            /**
             * Gets the type url for JoinManagerRequest
             * @param [prefix] Custom type url prefix, defaults to `"type.googleapis.com"`
             * @returns The type url
             */
            static getTypeUrl(prefix?: string): string;
        }

        namespace JoinManagerRequest {

            /** Properties of a JoinManagerRequest. */
            interface $Properties {

                /** JoinManagerRequest address */
                address?: (string|null);

                /** JoinManagerRequest raftId */
                raftId?: (number|null);

                /** JoinManagerRequest returns */
                returns?: (boolean|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a JoinManagerRequest. */
            type $Shape = skein.v1.JoinManagerRequest.$Properties;
        }

        /**
         * Properties of a JoinManagerResponse.
         * @deprecated Use skein.v1.JoinManagerResponse.$Properties instead.
         */
        interface IJoinManagerResponse extends skein.v1.JoinManagerResponse.$Properties {
        }

        /** Represents a JoinManagerResponse. */
        class JoinManagerResponse {

            /**
             * Constructs a new JoinManagerResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: skein.v1.JoinManagerResponse.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** JoinManagerResponse removed. */
            removed: boolean;

            /**
             * Creates a new JoinManagerResponse instance using the specified properties.
             * @param [properties] Properties to set
             * @returns JoinManagerResponse instance
             */
            static create(properties: skein.v1.JoinManagerResponse.$Shape): skein.v1.JoinManagerResponse & skein.v1.JoinManagerResponse.$Shape;
            static create(properties?: skein.v1.JoinManagerResponse.$Properties): skein.v1.JoinManagerResponse;

            /**
             * Encodes the specified JoinManagerResponse message. Does not implicitly {@link skein.v1.JoinManagerResponse.verify|verify} messages.
             * @param message JoinManagerResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: skein.v1.JoinManagerResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a JoinManagerResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {skein.v1.JoinManagerResponse & skein.v1.JoinManagerResponse.$Shape} JoinManagerResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): skein.v1.JoinManagerResponse & skein.v1.JoinManagerResponse.$Shape;

            /**
             * Gets the type url for JoinManagerResponse
             * @param [prefix] Custom type url prefix, defaults to `"type.googleapis.com"`
             * @returns The type url
             */
            static getTypeUrl(prefix?: string): string;
        }

        namespace JoinManagerResponse {

            /** Properties of a JoinManagerResponse. */
            interface $Properties {

                /** JoinManagerResponse removed */
                removed?: (boolean|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a JoinManagerResponse. */
            type $Shape = skein.v1.JoinManagerResponse.$Properties;
        }

        /**
         * Properties of a LeaveManagerRequest.
         * @deprecated Use skein.v1.LeaveManagerRequest.$Properties instead.
         */
        interface ILeaveManagerRequest extends skein.v1.LeaveManagerRequest.$Properties {
        }

        /** Represents a LeaveManagerRequest. */
        class LeaveManagerRequest {

            /**
             * Constructs a new LeaveManagerRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: skein.v1.LeaveManagerRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** LeaveManagerRequest raftId. */
            raftId: number;

            /**
             * Creates a new LeaveManagerRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns LeaveManagerRequest instance
             */
            static create(properties: skein.v1.LeaveManagerRequest.$Shape): skein.v1.LeaveManagerRequest & skein.v1.LeaveManagerRequest.$Shape;
            static create(properties?: skein.v1.LeaveManagerRequest.$Properties): skein.v1.LeaveManagerRequest;

            /**
             * Encodes the specified LeaveManagerRequest message. Does not implicitly {@link skein.v1.LeaveManagerRequest.verify|verify} messages.
             * @param message LeaveManagerRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: skein.v1.LeaveManagerRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a LeaveManagerRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {skein.v1.LeaveManagerRequest & skein.v1.LeaveManagerRequest.$Shape} LeaveManagerRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): skein.v1.LeaveManagerRequest & skein.v1.LeaveManagerRequest.$Shape;

            /**
             * Gets the type url for LeaveManagerRequest
             * @param [prefix] Custom type url prefix, defaults to `"type.googleapis.com"`
             * @returns The type url
             */
            static getTypeUrl(prefix?: string): string;
        }

        namespace LeaveManagerRequest {

            /** Properties of a LeaveManagerRequest. */
            interface $Properties {

                /** LeaveManagerRequest raftId */
                raftId?: (number|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a LeaveManagerRequest. */
            type $Shape = skein.v1.LeaveManagerRequest.$Properties;
        }

        /**
         * Properties of a LeaveManagerResponse.
         * @deprecated Use skein.v1.LeaveManagerResponse.$Properties instead.
         */
        interface ILeaveManagerResponse extends skein.v1.LeaveManagerResponse.$Properties {
        }

        /** Represents a LeaveManagerResponse. */
        class LeaveManagerResponse {

            /**
             * Constructs a new LeaveManagerResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: skein.v1.LeaveManagerResponse.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /**
             * Creates a new LeaveManagerResponse instance using the specified properties.
             * @param [properties] Properties to set
             * @returns LeaveManagerResponse instance
             */
            static create(properties: skein.v1.LeaveManagerResponse.$Shape): skein.v1.LeaveManagerResponse & skein.v1.LeaveManagerResponse.$Shape;
            static create(properties?: skein.v1.LeaveManagerResponse.$Properties): skein.v1.LeaveManagerResponse;

            /**
             * Encodes the specified LeaveManagerResponse message. Does not implicitly {@link skein.v1.LeaveManagerResponse.verify|verify} messages.
             * @param message LeaveManagerResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: skein.v1.LeaveManagerResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a LeaveManagerResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {skein.v1.LeaveManagerResponse & skein.v1.LeaveManagerResponse.$Shape} LeaveManagerResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): skein.v1.LeaveManagerResponse & skein.v1.LeaveManagerResponse.$Shape;

            /**
             * Gets the type url for LeaveManagerResponse
             * @param [prefix] Custom type url prefix, defaults to `"type.googleapis.com"`
             * @returns The type url
             */
            static getTypeUrl(prefix?: string): string;
        }

        namespace LeaveManagerResponse {

            /** Properties of a LeaveManagerResponse. */
            interface $Properties {

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a LeaveManagerResponse. */
            type $Shape = skein.v1.LeaveManagerResponse.$Properties;
        }

        /**
         * Properties of a PingRequest.
         * @deprecated Use skein.v1.PingRequest.$Properties instead.
         */
        interface IPingRequest extends skein.v1.PingRequest.$Properties {
        }

        /** Represents a PingRequest. */
        class PingRequest {

            /**
             * Constructs a new PingRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: skein.v1.PingRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /**
             * Creates a new PingRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns PingRequest instance
             */
            static create(properties: skein.v1.PingRequest.$Shape): skein.v1.PingRequest & skein.v1.PingRequest.$Shape;
            static create(properties?: skein.v1.PingRequest.$Properties): skein.v1.PingRequest;

            /**
             * Encodes the specified PingRequest message. Does not implicitly {@link skein.v1.PingRequest.verify|verify} messages.
             * @param message PingRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: skein.v1.PingRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a PingRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {skein.v1.PingRequest & skein.v1.PingRequest.$Shape} PingRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): skein.v1.PingRequest & skein.v1.PingRequest.$Shape;

            /**
             * Gets the type url for PingRequest
             * @param [prefix] Custom type url prefix, defaults to `"type.googleapis.com"`
             * @returns The type url
             */
            static getTypeUrl(prefix?: string): string;
        }

        namespace PingRequest {

            /** Properties of a PingRequest. */
            interface $Properties {

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a PingRequest. */
            type $Shape = skein.v1.PingRequest.$Properties;
        }

        /**
         * Properties of a PingResponse.
         * @deprecated Use skein.v1.PingResponse.$Properties instead.
         */
        interface IPingResponse extends skein.v1.PingResponse.$Properties {
        }

        /** Represents a PingResponse. */
        class PingResponse {

            /**
             * Constructs a new PingResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: skein.v1.PingResponse.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** PingResponse nodeId. */
            nodeId: string;

            /** PingResponse leaderAddress. */
            leaderAddress: string;

            /** PingResponse quorumAlertIds. */
            quorumAlertIds: string[];

            /**
             * Creates a new PingResponse instance using the specified properties.
             * @param [properties] Properties to set
             * @returns PingResponse instance
             */
            static create(properties: skein.v1.PingResponse.$Shape): skein.v1.PingResponse & skein.v1.PingResponse.$Shape;
            static create(properties?: skein.v1.PingResponse.$Properties): skein.v1.PingResponse;

            /**
             * Encodes the specified PingResponse message. Does not implicitly {@link skein.v1.PingResponse.verify|verify} messages.
             * @param message PingResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: skein.v1.PingResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a PingResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {skein.v1.PingResponse & skein.v1.PingResponse.$Shape} PingResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): skein.v1.PingResponse & skein.v1.PingResponse.$Shape;

            /**
             * Gets the type url for PingResponse
             * @param [prefix] Custom type url prefix, defaults to `"type.googleapis.com"`
             * @returns The type url
             */
            static getTypeUrl(prefix?: string): string;
        }

        namespace PingResponse {

            /** Properties of a PingResponse. */
            interface $Properties {

                /** PingResponse nodeId */
                nodeId?: (string|null);

                /** PingResponse leaderAddress */
                leaderAddress?: (string|null);

                /** PingResponse quorumAlertIds */
                quorumAlertIds?: (string[]|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a PingResponse. */
            type $Shape = skein.v1.PingResponse.$Properties;
        }

        /**
         * Properties of a GenerationClaim.
         * @deprecated Use skein.v1.GenerationClaim.$Properties instead.
         */
        interface IGenerationClaim extends skein.v1.GenerationClaim.$Properties {
        }

        /** Represents a GenerationClaim. */
        class GenerationClaim {

            /**
             * Constructs a new GenerationClaim.
             * @param [properties] Properties to set
             */
            constructor(properties?: skein.v1.GenerationClaim.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** GenerationClaim clusterId. */
            clusterId: string;

            /** GenerationClaim nodeId. */
            nodeId: string;

            /** GenerationClaim number. */
            number: number;

            /** GenerationClaim recoveredBy. */
            recoveredBy: string;

            /** GenerationClaim leaderAddress. */
            leaderAddress: string;

            /**
             * Creates a new GenerationClaim instance using the specified properties.
             * @param [properties] Properties to set
             * @returns GenerationClaim instance
             */
            static create(properties: skein.v1.GenerationClaim.$Shape): skein.v1.GenerationClaim & skein.v1.GenerationClaim.$Shape;
            static create(properties?: skein.v1.GenerationClaim.$Properties): skein.v1.GenerationClaim;

            /**
             * Encodes the specified GenerationClaim message. Does not implicitly {@link skein.v1.GenerationClaim.verify|verify} messages.
             * @param message GenerationClaim message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: skein.v1.GenerationClaim.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a GenerationClaim message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {skein.v1.GenerationClaim & skein.v1.GenerationClaim.$Shape} GenerationClaim
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): skein.v1.GenerationClaim & skein.v1.GenerationClaim.$Shape;

            /**
             * Gets the type url for GenerationClaim
             * @param [prefix] Custom type url prefix, defaults to `"type.googleapis.com"`
             * @returns The type url
             */
            static getTypeUrl(prefix?: string): string;
        }

        namespace GenerationClaim {

            /** Properties of a GenerationClaim. */
            interface $Properties {

                /** GenerationClaim clusterId */
                clusterId?: (string|null);

                /** GenerationClaim nodeId */
                nodeId?: (string|null);

                /** GenerationClaim number */
                number?: (number|null);

                /** GenerationClaim recoveredBy */
                recoveredBy?: (string|null);

                /** GenerationClaim leaderAddress */
                leaderAddress?: (string|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a GenerationClaim. */
            type $Shape = skein.v1.GenerationClaim.$Properties;
        }

        /**
         * Properties of a ReadPointRequest.
         * @deprecated Use skein.v1.ReadPointRequest.$Properties instead.
         */
        interface IReadPointRequest extends skein.v1.ReadPointRequest.$Properties {
        }

        /** Represents a ReadPointRequest. */
        class ReadPointRequest {

            /**
             * Constructs a new ReadPointRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: skein.v1.ReadPointRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** ReadPointRequest raftId. */
            raftId: number;

            /** ReadPointRequest term. */
            term: number;

            /**
             * Creates a new ReadPointRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ReadPointRequest instance
             */
            static create(properties: skein.v1.ReadPointRequest.$Shape): skein.v1.ReadPointRequest & skein.v1.ReadPointRequest.$Shape;
            static create(properties?: skein.v1.ReadPointRequest.$Properties): skein.v1.ReadPointRequest;

            /**
             * Encodes the specified ReadPointRequest message. Does not implicitly {@link skein.v1.ReadPointRequest.verify|verify} messages.
             * @param message ReadPointRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: skein.v1.ReadPointRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ReadPointRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {skein.v1.ReadPointRequest & skein.v1.ReadPointRequest.$Shape} ReadPointRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): skein.v1.ReadPointRequest & skein.v1.ReadPointRequest.$Shape;

            /**
             * Gets the type url for ReadPointRequest
             * @param [prefix] Custom type url prefix, defaults to `"type.googleapis.com"`
             * @returns The type url
             */
            static getTypeUrl(prefix?: string): string;
        }

        namespace ReadPointRequest {

            /** Properties of a ReadPointRequest. */
            interface $Properties {

                /** ReadPointRequest raftId */
                raftId?: (number|null);

                /** ReadPointRequest term */
                term?: (number|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ReadPointRequest. */
            type $Shape = skein.v1.ReadPointRequest.$Properties;
        }

        /**
         * Properties of a ReadPointResponse.
         * @deprecated Use skein.v1.ReadPointResponse.$Properties instead.
         */
        interface IReadPointResponse extends skein.v1.ReadPointResponse.$Properties {
        }

        /** Represents a ReadPointResponse. */
        class ReadPointResponse {

            /**
             * Constructs a new ReadPointResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: skein.v1.ReadPointResponse.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** ReadPointResponse index. */
            index: number;

            /** ReadPointResponse nowMs. */
            nowMs: number;

            /** ReadPointResponse managers. */
            managers: skein.v1.ManagerState.$Properties[];

            /** ReadPointResponse askedAgain. */
            askedAgain: string[];

            /**
             * Creates a new ReadPointResponse instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ReadPointResponse instance
             */
            static create(properties: skein.v1.ReadPointResponse.$Shape): skein.v1.ReadPointResponse & skein.v1.ReadPointResponse.$Shape;
            static create(properties?: skein.v1.ReadPointResponse.$Properties): skein.v1.ReadPointResponse;

            /**
             * Encodes the specified ReadPointResponse message. Does not implicitly {@link skein.v1.ReadPointResponse.verify|verify} messages.
             * @param message ReadPointResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: skein.v1.ReadPointResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ReadPointResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {skein.v1.ReadPointResponse & skein.v1.ReadPointResponse.$Shape} ReadPointResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): skein.v1.ReadPointResponse & skein.v1.ReadPointResponse.$Shape;

            /**
             * Gets the type url for ReadPointResponse
             * @param [prefix] Custom type url prefix, defaults to `"type.googleapis.com"`
             * @returns The type url
             */
            static getTypeUrl(prefix?: string): string;
        }

        namespace ReadPointResponse {

            /** Properties of a ReadPointResponse. */
            interface $Properties {

                /** ReadPointResponse index */
                index?: (number|null);

                /** ReadPointResponse nowMs */
                nowMs?: (number|null);

                /** ReadPointResponse managers */
                managers?: (skein.v1.ManagerState.$Properties[]|null);

                /** ReadPointResponse askedAgain */
                askedAgain?: (string[]|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ReadPointResponse. */
            type $Shape = skein.v1.ReadPointResponse.$Properties;
        }

        /**
         * Properties of a ManagerState.
         * @deprecated Use skein.v1.ManagerState.$Properties instead.
         */
        interface IManagerState extends skein.v1.ManagerState.$Properties {
        }

        /** Represents a ManagerState. */
        class ManagerState {

            /**
             * Constructs a new ManagerState.
             * @param [properties] Properties to set
             */
            constructor(properties?: skein.v1.ManagerState.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** ManagerState nodeId. */
            nodeId: string;

            /** ManagerState leader. */
            leader: boolean;

            /** ManagerState reachable. */
            reachable: boolean;

            /**
             * Creates a new ManagerState instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ManagerState instance
             */
            static create(properties: skein.v1.ManagerState.$Shape): skein.v1.ManagerState & skein.v1.ManagerState.$Shape;
            static create(properties?: skein.v1.ManagerState.$Properties): skein.v1.ManagerState;

            /**
             * Encodes the specified ManagerState message. Does not implicitly {@link skein.v1.ManagerState.verify|verify} messages.
             * @param message ManagerState message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: skein.v1.ManagerState.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ManagerState message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {skein.v1.ManagerState & skein.v1.ManagerState.$Shape} ManagerState
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): skein.v1.ManagerState & skein.v1.ManagerState.$Shape;

            /**
             * Gets the type url for ManagerState
             * @param [prefix] Custom type url prefix, defaults to `"type.googleapis.com"`
             * @returns The type url
             */
            static getTypeUrl(prefix?: string): string;
        }

        namespace ManagerState {

            /** Properties of a ManagerState. */
            interface $Properties {

                /** ManagerState nodeId */
                nodeId?: (string|null);

                /** ManagerState leader */
                leader?: (boolean|null);

                /** ManagerState reachable */
                reachable?: (boolean|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ManagerState. */
            type $Shape = skein.v1.ManagerState.$Properties;
        }

        /**
         * Properties of a ForwardRequest.
         * @deprecated Use skein.v1.ForwardRequest.$Properties instead.
         */
        interface IForwardRequest extends skein.v1.ForwardRequest.$Properties {
        }

        /** Represents a ForwardRequest. */
        class ForwardRequest {

            /**
             * Constructs a new ForwardRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: skein.v1.ForwardRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** ForwardRequest method. */
            method: string;

            /** ForwardRequest path. */
            path: string;

            /** ForwardRequest headers. */
            headers: skein.v1.Header.$Properties[];

            /** ForwardRequest body. */
            body: Uint8Array;

            /**
             * Creates a new ForwardRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ForwardRequest instance
             */
            static create(properties: skein.v1.ForwardRequest.$Shape): skein.v1.ForwardRequest & skein.v1.ForwardRequest.$Shape;
            static create(properties?: skein.v1.ForwardRequest.$Properties): skein.v1.ForwardRequest;

            /**
             * Encodes the specified ForwardRequest message. Does not implicitly {@link skein.v1.ForwardRequest.verify|verify} messages.
             * @param message ForwardRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: skein.v1.ForwardRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ForwardRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {skein.v1.ForwardRequest & skein.v1.ForwardRequest.$Shape} ForwardRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): skein.v1.ForwardRequest & skein.v1.ForwardRequest.$Shape;

            /**
             * Gets the type url for ForwardRequest
             * @param [prefix] Custom type url prefix, defaults to `"type.googleapis.com"`
             * @returns The type url
             */
            static getTypeUrl(prefix?: string): string;
        }

        namespace ForwardRequest {

            /** Properties of a ForwardRequest. */
            interface $Properties {

                /** ForwardRequest method */
                method?: (string|null);

                /** ForwardRequest path */
                path?: (string|null);

                /** ForwardRequest headers */
                headers?: (skein.v1.Header.$Properties[]|null);

                /** ForwardRequest body */
                body?: (Uint8Array|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ForwardRequest. */
            type $Shape = skein.v1.ForwardRequest.$Properties;
        }

        /**
         * Properties of a Header.
         * @deprecated Use skein.v1.Header.$Properties instead.
         */
        interface IHeader extends skein.v1.Header.$Properties {
        }

        /** Represents a Header. */
        class Header {

            /**
             * Constructs a new Header.
             * @param [properties] Properties to set
             */
            constructor(properties?: skein.v1.Header.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Header name. */
            name: string;

            /** Header value. */
            value: string;

            /**
             * Creates a new Header instance using the specified properties.
             * @param [properties] Properties to set
             * @returns Header instance
             */
            static create(properties: skein.v1.Header.$Shape): skein.v1.Header & skein.v1.Header.$Shape;
            static create(properties?: skein.v1.Header.$Properties): skein.v1.Header;

            /**
             * Encodes the specified Header message. Does not implicitly {@link skein.v1.Header.verify|verify} messages.
             * @param message Header message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: skein.v1.Header.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a Header message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {skein.v1.Header & skein.v1.Header.$Shape} Header
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): skein.v1.Header & skein.v1.Header.$Shape;

            /**
             * Gets the type url for Header
             * @param [prefix] Custom type url prefix, defaults to `"type.googleapis.com"`
             * @returns The type url
             */
            static getTypeUrl(prefix?: string): string;
        }

        namespace Header {

            /** Properties of a Header. */
            interface $Properties {

                /** Header name */
                name?: (string|null);

                /** Header value */
                value?: (string|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a Header. */
            type $Shape = skein.v1.Header.$Properties;
        }

        /**
         * Properties of a ForwardResponse.
         * @deprecated Use skein.v1.ForwardResponse.$Properties instead.
         */
        interface IForwardResponse extends skein.v1.ForwardResponse.$Properties {
        }

        /** Represents a ForwardResponse. */
        class ForwardResponse {

            /**
             * Constructs a new ForwardResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: skein.v1.ForwardResponse.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** ForwardResponse status. */
            status: number;

            /** ForwardResponse headers. */
            headers: skein.v1.Header.$Properties[];

            /** ForwardResponse body. */
            body: Uint8Array;

            /**
             * Creates a new ForwardResponse instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ForwardResponse instance
             */
            static create(properties: skein.v1.ForwardResponse.$Shape): skein.v1.ForwardResponse & skein.v1.ForwardResponse.$Shape;
            static create(properties?: skein.v1.ForwardResponse.$Properties): skein.v1.ForwardResponse;

            /**
             * Encodes the specified ForwardResponse message. Does not implicitly {@link skein.v1.ForwardResponse.verify|verify} messages.
             * @param message ForwardResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: skein.v1.ForwardResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ForwardResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {skein.v1.ForwardResponse & skein.v1.ForwardResponse.$Shape} ForwardResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): skein.v1.ForwardResponse & skein.v1.ForwardResponse.$Shape;

            /**
             * Gets the type url for ForwardResponse
             * @param [prefix] Custom type url prefix, defaults to `"type.googleapis.com"`
             * @returns The type url
             */
            static getTypeUrl(prefix?: string): string;
        }

        namespace ForwardResponse {

            /** Properties of a ForwardResponse. */
            interface $Properties {

                /** ForwardResponse status */
                status?: (number|null);

                /** ForwardResponse headers */
                headers?: (skein.v1.Header.$Properties[]|null);

                /** ForwardResponse body */
                body?: (Uint8Array|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ForwardResponse. */
            type $Shape = skein.v1.ForwardResponse.$Properties;
        }

        /**
         * Properties of a WorkerMessage.
         * @deprecated Use skein.v1.WorkerMessage.$Properties instead.
         */
        interface IWorkerMessage extends skein.v1.WorkerMessage.$Properties {
        }

        /** Represents a WorkerMessage. */
        class WorkerMessage {

            /**
             * Constructs a new WorkerMessage.
             * @param [properties] Properties to set
             */
            constructor(properties?: skein.v1.WorkerMessage.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** WorkerMessage hello. */
            hello?: (skein.v1.Hello.$Properties|null);

            /** WorkerMessage heartbeat. */
            heartbeat?: (skein.v1.Heartbeat.$Properties|null);

            /** WorkerMessage reports. */
            reports?: (skein.v1.Reports.$Properties|null);

            /** WorkerMessage describe. */
            describe?: (skein.v1.Describe.$Properties|null);

            /** WorkerMessage unable. */
            unable?: (skein.v1.Unable.$Properties|null);

            /** WorkerMessage restarting. */
            restarting?: (skein.v1.Restarting.$Properties|null);

            /** WorkerMessage reply. */
            reply?: (skein.v1.Reply.$Properties|null);

            /** WorkerMessage fragment. */
            fragment?: (skein.v1.Fragment.$Properties|null);

            /** WorkerMessage inventory. */
            inventory?: (skein.v1.Inventory.$Properties|null);

            /** WorkerMessage kind. */
            kind?: ("hello"|"heartbeat"|"reports"|"describe"|"unable"|"restarting"|"reply"|"fragment"|"inventory");

            /**
             * Creates a new WorkerMessage instance using the specified properties.
             * @param [properties] Properties to set
             * @returns WorkerMessage instance
             */
            static create(properties: skein.v1.WorkerMessage.$Shape): skein.v1.WorkerMessage & skein.v1.WorkerMessage.$Shape;
            static create(properties?: skein.v1.WorkerMessage.$Properties): skein.v1.WorkerMessage;

            /**
             * Encodes the specified WorkerMessage message. Does not implicitly {@link skein.v1.WorkerMessage.verify|verify} messages.
             * @param message WorkerMessage message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: skein.v1.WorkerMessage.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a WorkerMessage message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {skein.v1.WorkerMessage & skein.v1.WorkerMessage.$Shape} WorkerMessage
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): skein.v1.WorkerMessage & skein.v1.WorkerMessage.$Shape;

            /**
             * Gets the type url for WorkerMessage
             * @param [prefix] Custom type url prefix, defaults to `"type.googleapis.com"`
             * @returns The type url
             */
            static getTypeUrl(prefix?: string): string;
        }

        namespace WorkerMessage {

            /** Properties of a WorkerMessage. */
            interface $Properties {

                /** WorkerMessage hello */
                hello?: (skein.v1.Hello.$Properties|null);

                /** WorkerMessage heartbeat */
                heartbeat?: (skein.v1.Heartbeat.$Properties|null);

                /** WorkerMessage reports */
                reports?: (skein.v1.Reports.$Properties|null);

                /** WorkerMessage describe */
                describe?: (skein.v1.Describe.$Properties|null);

                /** WorkerMessage unable */
                unable?: (skein.v1.Unable.$Properties|null);

                /** WorkerMessage restarting */
                restarting?: (skein.v1.Restarting.$Properties|null);

                /** WorkerMessage reply */
                reply?: (skein.v1.Reply.$Properties|null);

                /** WorkerMessage fragment */
                fragment?: (skein.v1.Fragment.$Properties|null);

                /** WorkerMessage inventory */
                inventory?: (skein.v1.Inventory.$Properties|null);

                /** WorkerMessage kind */
                kind?: ("hello"|"heartbeat"|"reports"|"describe"|"unable"|"restarting"|"reply"|"fragment"|"inventory");

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Narrowed shape of a WorkerMessage. */
            type $Shape = {
              hello?: skein.v1.Hello.$Shape|null;
              heartbeat?: skein.v1.Heartbeat.$Shape|null;
              reports?: skein.v1.Reports.$Shape|null;
              describe?: skein.v1.Describe.$Shape|null;
              unable?: skein.v1.Unable.$Shape|null;
              restarting?: skein.v1.Restarting.$Shape|null;
              reply?: skein.v1.Reply.$Shape|null;
              fragment?: skein.v1.Fragment.$Shape|null;
              inventory?: skein.v1.Inventory.$Shape|null;
              $unknowns?: Uint8Array[];
            } & (
              ({ kind?: undefined; hello?: null; heartbeat?: null; reports?: null; describe?: null; unable?: null; restarting?: null; reply?: null; fragment?: null; inventory?: null }|{ kind?: "hello"; hello: skein.v1.Hello.$Shape; heartbeat?: null; reports?: null; describe?: null; unable?: null; restarting?: null; reply?: null; fragment?: null; inventory?: null }|{ kind?: "heartbeat"; hello?: null; heartbeat: skein.v1.Heartbeat.$Shape; reports?: null; describe?: null; unable?: null; restarting?: null; reply?: null; fragment?: null; inventory?: null }|{ kind?: "reports"; hello?: null; heartbeat?: null; reports: skein.v1.Reports.$Shape; describe?: null; unable?: null; restarting?: null; reply?: null; fragment?: null; inventory?: null }|{ kind?: "describe"; hello?: null; heartbeat?: null; reports?: null; describe: skein.v1.Describe.$Shape; unable?: null; restarting?: null; reply?: null; fragment?: null; inventory?: null }|{ kind?: "unable"; hello?: null; heartbeat?: null; reports?: null; describe?: null; unable: skein.v1.Unable.$Shape; restarting?: null; reply?: null; fragment?: null; inventory?: null }|{ kind?: "restarting"; hello?: null; heartbeat?: null; reports?: null; describe?: null; unable?: null; restarting: skein.v1.Restarting.$Shape; reply?: null; fragment?: null; inventory?: null }|{ kind?: "reply"; hello?: null; heartbeat?: null; reports?: null; describe?: null; unable?: null; restarting?: null; reply: skein.v1.Reply.$Shape; fragment?: null; inventory?: null }|{ kind?: "fragment"; hello?: null; heartbeat?: null; reports?: null; describe?: null; unable?: null; restarting?: null; reply?: null; fragment: skein.v1.Fragment.$Shape; inventory?: null }|{ kind?: "inventory"; hello?: null; heartbeat?: null; reports?: null; describe?: null; unable?: null; restarting?: null; reply?: null; fragment?: null; inventory: skein.v1.Inventory.$Shape })
            );
        }

        /**
         * Properties of a Fragment.
         * @deprecated Use skein.v1.Fragment.$Properties instead.
         */
        interface IFragment extends skein.v1.Fragment.$Properties {
        }

        /** Represents a Fragment. */
        class Fragment {

            /**
             * Constructs a new Fragment.
             * @param [properties] Properties to set
             */
            constructor(properties?: skein.v1.Fragment.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Fragment lane. */
            lane: number;

            /** Fragment bytes. */
            bytes: Uint8Array;

            /** Fragment last. */
            last: boolean;

            /**
             * Creates a new Fragment instance using the specified properties.
             * @param [properties] Properties to set
             * @returns Fragment instance
             */
            static create(properties: skein.v1.Fragment.$Shape): skein.v1.Fragment & skein.v1.Fragment.$Shape;
            static create(properties?: skein.v1.Fragment.$Properties): skein.v1.Fragment;

            /**
             * Encodes the specified Fragment message. Does not implicitly {@link skein.v1.Fragment.verify|verify} messages.
             * @param message Fragment message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: skein.v1.Fragment.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a Fragment message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {skein.v1.Fragment & skein.v1.Fragment.$Shape} Fragment
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): skein.v1.Fragment & skein.v1.Fragment.$Shape;

            /**
             * Gets the type url for Fragment
             * @param [prefix] Custom type url prefix, defaults to `"type.googleapis.com"`
             * @returns The type url
             */
            static getTypeUrl(prefix?: string): string;
        }

        namespace Fragment {

            /** Properties of a Fragment. */
            interface $Properties {

                /** Fragment lane */
                lane?: (number|null);

                /** Fragment bytes */
                bytes?: (Uint8Array|null);

                /** Fragment last */
                last?: (boolean|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a Fragment. */
            type $Shape = skein.v1.Fragment.$Properties;
        }

        /**
         * Properties of a Hello.
         * @deprecated Use skein.v1.Hello.$Properties instead.
         */
        interface IHello extends skein.v1.Hello.$Properties {
        }

        /** Represents a Hello. */
        class Hello {

            /**
             * Constructs a new Hello.
             * @param [properties] Properties to set
             */
            constructor(properties?: skein.v1.Hello.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Hello description. */
            description: Uint8Array;

            /** Hello dataPathAddress. */
            dataPathAddress: string;

            /** Hello shelves. */
            shelves: skein.v1.Shelf.$Properties[];

            /** Hello unable. */
            unable: string;

            /** Hello topics. */
            topics: string[];

            /** Hello inventoryFollows. */
            inventoryFollows: boolean;

            /** Hello relay. */
            relay: string;

            /** Hello generation. */
            generation?: (skein.v1.Generation.$Properties|null);

            /**
             * Creates a new Hello instance using the specified properties.
             * @param [properties] Properties to set
             * @returns Hello instance
             */
            static create(properties: skein.v1.Hello.$Shape): skein.v1.Hello & skein.v1.Hello.$Shape;
            static create(properties?: skein.v1.Hello.$Properties): skein.v1.Hello;

            /**
             * Encodes the specified Hello message. Does not implicitly {@link skein.v1.Hello.verify|verify} messages.
             * @param message Hello message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: skein.v1.Hello.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a Hello message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {skein.v1.Hello & skein.v1.Hello.$Shape} Hello
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): skein.v1.Hello & skein.v1.Hello.$Shape;

            /**
             * Gets the type url for Hello
             * @param [prefix] Custom type url prefix, defaults to `"type.googleapis.com"`
             * @returns The type url
             */
            static getTypeUrl(prefix?: string): string;
        }

        namespace Hello {

            /** Properties of a Hello. */
            interface $Properties {

                /** Hello description */
                description?: (Uint8Array|null);

                /** Hello dataPathAddress */
                dataPathAddress?: (string|null);

                /** Hello shelves */
                shelves?: (skein.v1.Shelf.$Properties[]|null);

                /** Hello unable */
                unable?: (string|null);

                /** Hello topics */
                topics?: (string[]|null);

                /** Hello inventoryFollows */
                inventoryFollows?: (boolean|null);

                /** Hello relay */
                relay?: (string|null);

                /** Hello generation */
                generation?: (skein.v1.Generation.$Properties|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a Hello. */
            type $Shape = skein.v1.Hello.$Properties;
        }

        /**
         * Properties of a Generation.
         * @deprecated Use skein.v1.Generation.$Properties instead.
         */
        interface IGeneration extends skein.v1.Generation.$Properties {
        }

        /** Represents a Generation. */
        class Generation {

            /**
             * Constructs a new Generation.
             * @param [properties] Properties to set
             */
            constructor(properties?: skein.v1.Generation.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Generation number. */
            number: number;

            /** Generation nodeId. */
            nodeId: string;

            /**
             * Creates a new Generation instance using the specified properties.
             * @param [properties] Properties to set
             * @returns Generation instance
             */
            static create(properties: skein.v1.Generation.$Shape): skein.v1.Generation & skein.v1.Generation.$Shape;
            static create(properties?: skein.v1.Generation.$Properties): skein.v1.Generation;

            /**
             * Encodes the specified Generation message. Does not implicitly {@link skein.v1.Generation.verify|verify} messages.
             * @param message Generation message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: skein.v1.Generation.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a Generation message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {skein.v1.Generation & skein.v1.Generation.$Shape} Generation
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): skein.v1.Generation & skein.v1.Generation.$Shape;

            /**
             * Gets the type url for Generation
             * @param [prefix] Custom type url prefix, defaults to `"type.googleapis.com"`
             * @returns The type url
             */
            static getTypeUrl(prefix?: string): string;
        }

        namespace Generation {

            /** Properties of a Generation. */
            interface $Properties {

                /** Generation number */
                number?: (number|null);

                /** Generation nodeId */
                nodeId?: (string|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a Generation. */
            type $Shape = skein.v1.Generation.$Properties;
        }

        /**
         * Properties of an Inventory.
         * @deprecated Use skein.v1.Inventory.$Properties instead.
         */
        interface IInventory extends skein.v1.Inventory.$Properties {
        }

        /** Represents an Inventory. */
        class Inventory {

            /**
             * Constructs a new Inventory.
             * @param [properties] Properties to set
             */
            constructor(properties?: skein.v1.Inventory.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Inventory shelves. */
            shelves: skein.v1.Shelf.$Properties[];

            /**
             * Creates a new Inventory instance using the specified properties.
             * @param [properties] Properties to set
             * @returns Inventory instance
             */
            static create(properties: skein.v1.Inventory.$Shape): skein.v1.Inventory & skein.v1.Inventory.$Shape;
            static create(properties?: skein.v1.Inventory.$Properties): skein.v1.Inventory;

            /**
             * Encodes the specified Inventory message. Does not implicitly {@link skein.v1.Inventory.verify|verify} messages.
             * @param message Inventory message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: skein.v1.Inventory.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an Inventory message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {skein.v1.Inventory & skein.v1.Inventory.$Shape} Inventory
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): skein.v1.Inventory & skein.v1.Inventory.$Shape;

            /**
             * Gets the type url for Inventory
             * @param [prefix] Custom type url prefix, defaults to `"type.googleapis.com"`
             * @returns The type url
             */
            static getTypeUrl(prefix?: string): string;
        }

        namespace Inventory {

            /** Properties of an Inventory. */
            interface $Properties {

                /** Inventory shelves */
                shelves?: (skein.v1.Shelf.$Properties[]|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of an Inventory. */
            type $Shape = skein.v1.Inventory.$Properties;
        }

        /**
         * Properties of a Shelf.
         * @deprecated Use skein.v1.Shelf.$Properties instead.
         */
        interface IShelf extends skein.v1.Shelf.$Properties {
        }

        /** Represents a Shelf. */
        class Shelf {

            /**
             * Constructs a new Shelf.
             * @param [properties] Properties to set
             */
            constructor(properties?: skein.v1.Shelf.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Shelf name. */
            name: string;

            /** Shelf digest. */
            digest: string;

            /**
             * Creates a new Shelf instance using the specified properties.
             * @param [properties] Properties to set
             * @returns Shelf instance
             */
            static create(properties: skein.v1.Shelf.$Shape): skein.v1.Shelf & skein.v1.Shelf.$Shape;
            static create(properties?: skein.v1.Shelf.$Properties): skein.v1.Shelf;

            /**
             * Encodes the specified Shelf message. Does not implicitly {@link skein.v1.Shelf.verify|verify} messages.
             * @param message Shelf message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: skein.v1.Shelf.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a Shelf message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {skein.v1.Shelf & skein.v1.Shelf.$Shape} Shelf
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): skein.v1.Shelf & skein.v1.Shelf.$Shape;

            /**
             * Gets the type url for Shelf
             * @param [prefix] Custom type url prefix, defaults to `"type.googleapis.com"`
             * @returns The type url
             */
            static getTypeUrl(prefix?: string): string;
        }

        namespace Shelf {

            /** Properties of a Shelf. */
            interface $Properties {

                /** Shelf name */
                name?: (string|null);

                /** Shelf digest */
                digest?: (string|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a Shelf. */
            type $Shape = skein.v1.Shelf.$Properties;
        }

        /**
         * Properties of a Describe.
         * @deprecated Use skein.v1.Describe.$Properties instead.
         */
        interface IDescribe extends skein.v1.Describe.$Properties {
        }

        /** Represents a Describe. */
        class Describe {

            /**
             * Constructs a new Describe.
             * @param [properties] Properties to set
             */
            constructor(properties?: skein.v1.Describe.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Describe description. */
            description: Uint8Array;

            /**
             * Creates a new Describe instance using the specified properties.
             * @param [properties] Properties to set
             * @returns Describe instance
             */
            static create(properties: skein.v1.Describe.$Shape): skein.v1.Describe & skein.v1.Describe.$Shape;
            static create(properties?: skein.v1.Describe.$Properties): skein.v1.Describe;

            /**
             * Encodes the specified Describe message. Does not implicitly {@link skein.v1.Describe.verify|verify} messages.
             * @param message Describe message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: skein.v1.Describe.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a Describe message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {skein.v1.Describe & skein.v1.Describe.$Shape} Describe
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): skein.v1.Describe & skein.v1.Describe.$Shape;

            /**
             * Gets the type url for Describe
             * @param [prefix] Custom type url prefix, defaults to `"type.googleapis.com"`
             * @returns The type url
             */
            static getTypeUrl(prefix?: string): string;
        }

        namespace Describe {

            /** Properties of a Describe. */
            interface $Properties {

                /** Describe description */
                description?: (Uint8Array|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a Describe. */
            type $Shape = skein.v1.Describe.$Properties;
        }

        /**
         * Properties of a Heartbeat.
         * @deprecated Use skein.v1.Heartbeat.$Properties instead.
         */
        interface IHeartbeat extends skein.v1.Heartbeat.$Properties {
        }

        /** Represents a Heartbeat. */
        class Heartbeat {

            /**
             * Constructs a new Heartbeat.
             * @param [properties] Properties to set
             */
            constructor(properties?: skein.v1.Heartbeat.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /**
             * Creates a new Heartbeat instance using the specified properties.
             * @param [properties] Properties to set
             * @returns Heartbeat instance
             */
            static create(properties: skein.v1.Heartbeat.$Shape): skein.v1.Heartbeat & skein.v1.Heartbeat.$Shape;
            static create(properties?: skein.v1.Heartbeat.$Properties): skein.v1.Heartbeat;

            /**
             * Encodes the specified Heartbeat message. Does not implicitly {@link skein.v1.Heartbeat.verify|verify} messages.
             * @param message Heartbeat message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: skein.v1.Heartbeat.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a Heartbeat message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {skein.v1.Heartbeat & skein.v1.Heartbeat.$Shape} Heartbeat
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): skein.v1.Heartbeat & skein.v1.Heartbeat.$Shape;

            /**
             * Gets the type url for Heartbeat
             * @param [prefix] Custom type url prefix, defaults to `"type.googleapis.com"`
             * @returns The type url
             */
            static getTypeUrl(prefix?: string): string;
        }

        namespace Heartbeat {

            /** Properties of a Heartbeat. */
            interface $Properties {

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a Heartbeat. */
            type $Shape = skein.v1.Heartbeat.$Properties;
        }

        /**
         * Properties of an Unable.
         * @deprecated Use skein.v1.Unable.$Properties instead.
         */
        interface IUnable extends skein.v1.Unable.$Properties {
        }

        /** Represents an Unable. */
        class Unable {

            /**
             * Constructs a new Unable.
             * @param [properties] Properties to set
             */
            constructor(properties?: skein.v1.Unable.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Unable reason. */
            reason: string;

            /**
             * Creates a new Unable instance using the specified properties.
             * @param [properties] Properties to set
             * @returns Unable instance
             */
            static create(properties: skein.v1.Unable.$Shape): skein.v1.Unable & skein.v1.Unable.$Shape;
            static create(properties?: skein.v1.Unable.$Properties): skein.v1.Unable;

            /**
             * Encodes the specified Unable message. Does not implicitly {@link skein.v1.Unable.verify|verify} messages.
             * @param message Unable message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: skein.v1.Unable.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an Unable message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {skein.v1.Unable & skein.v1.Unable.$Shape} Unable
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): skein.v1.Unable & skein.v1.Unable.$Shape;

            /**
             * Gets the type url for Unable
             * @param [prefix] Custom type url prefix, defaults to `"type.googleapis.com"`
             * @returns The type url
             */
            static getTypeUrl(prefix?: string): string;
        }

        namespace Unable {

            /** Properties of an Unable. */
            interface $Properties {

                /** Unable reason */
                reason?: (string|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of an Unable. */
            type $Shape = skein.v1.Unable.$Properties;
        }

        /**
         * Properties of a Restarting.
         * @deprecated Use skein.v1.Restarting.$Properties instead.
         */
        interface IRestarting extends skein.v1.Restarting.$Properties {
        }

        /** Represents a Restarting. */
        class Restarting {

            /**
             * Constructs a new Restarting.
             * @param [properties] Properties to set
             */
            constructor(properties?: skein.v1.Restarting.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /**
             * Creates a new Restarting instance using the specified properties.
             * @param [properties] Properties to set
             * @returns Restarting instance
             */
            static create(properties: skein.v1.Restarting.$Shape): skein.v1.Restarting & skein.v1.Restarting.$Shape;
            static create(properties?: skein.v1.Restarting.$Properties): skein.v1.Restarting;

            /**
             * Encodes the specified Restarting message. Does not implicitly {@link skein.v1.Restarting.verify|verify} messages.
             * @param message Restarting message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: skein.v1.Restarting.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a Restarting message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {skein.v1.Restarting & skein.v1.Restarting.$Shape} Restarting
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): skein.v1.Restarting & skein.v1.Restarting.$Shape;

            /**
             * Gets the type url for Restarting
             * @param [prefix] Custom type url prefix, defaults to `"type.googleapis.com"`
             * @returns The type url
             */
            static getTypeUrl(prefix?: string): string;
        }

        namespace Restarting {

            /** Properties of a Restarting. */
            interface $Properties {

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a Restarting. */
            type $Shape = skein.v1.Restarting.$Properties;
        }

        /**
         * Properties of a Reports.
         * @deprecated Use skein.v1.Reports.$Properties instead.
         */
        interface IReports extends skein.v1.Reports.$Properties {
        }

        /** Represents a Reports. */
        class Reports {

            /**
             * Constructs a new Reports.
             * @param [properties] Properties to set
             */
            constructor(properties?: skein.v1.Reports.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Reports reports. */
            reports: Uint8Array[];

            /** Reports sequence. */
            sequence: number;

            /**
             * Creates a new Reports instance using the specified properties.
             * @param [properties] Properties to set
             * @returns Reports instance
             */
            static create(properties: skein.v1.Reports.$Shape): skein.v1.Reports & skein.v1.Reports.$Shape;
            static create(properties?: skein.v1.Reports.$Properties): skein.v1.Reports;

            /**
             * Encodes the specified Reports message. Does not implicitly {@link skein.v1.Reports.verify|verify} messages.
             * @param message Reports message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: skein.v1.Reports.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a Reports message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {skein.v1.Reports & skein.v1.Reports.$Shape} Reports
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): skein.v1.Reports & skein.v1.Reports.$Shape;

            /**
             * Gets the type url for Reports
             * @param [prefix] Custom type url prefix, defaults to `"type.googleapis.com"`
             * @returns The type url
             */
            static getTypeUrl(prefix?: string): string;
        }

        namespace Reports {

            /** Properties of a Reports. */
            interface $Properties {

                /** Reports reports */
                reports?: (Uint8Array[]|null);

                /** Reports sequence */
                sequence?: (number|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a Reports. */
            type $Shape = skein.v1.Reports.$Properties;
        }

        /**
         * Properties of a ManagerMessage.
         * @deprecated Use skein.v1.ManagerMessage.$Properties instead.
         */
        interface IManagerMessage extends skein.v1.ManagerMessage.$Properties {
        }

        /** Represents a ManagerMessage. */
        class ManagerMessage {

            /**
             * Constructs a new ManagerMessage.
             * @param [properties] Properties to set
             */
            constructor(properties?: skein.v1.ManagerMessage.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** ManagerMessage welcome. */
            welcome?: (skein.v1.Welcome.$Properties|null);

            /** ManagerMessage heartbeat. */
            heartbeat?: (skein.v1.HeartbeatReply.$Properties|null);

            /** ManagerMessage assignments. */
            assignments?: (skein.v1.AssignmentSet.$Properties|null);

            /** ManagerMessage reportsTaken. */
            reportsTaken?: (skein.v1.ReportsTaken.$Properties|null);

            /** ManagerMessage logRequest. */
            logRequest?: (skein.v1.LogRequest.$Properties|null);

            /** ManagerMessage logCancel. */
            logCancel?: (skein.v1.LogCancel.$Properties|null);

            /** ManagerMessage managers. */
            managers?: (skein.v1.ManagerList.$Properties|null);

            /** ManagerMessage tunnelRequest. */
            tunnelRequest?: (skein.v1.TunnelPart.$Properties|null);

            /** ManagerMessage question. */
            question?: (skein.v1.Question.$Properties|null);

            /** ManagerMessage fragment. */
            fragment?: (skein.v1.Fragment.$Properties|null);

            /** ManagerMessage kind. */
            kind?: ("welcome"|"heartbeat"|"assignments"|"reportsTaken"|"logRequest"|"logCancel"|"managers"|"tunnelRequest"|"question"|"fragment");

            /**
             * Creates a new ManagerMessage instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ManagerMessage instance
             */
            static create(properties: skein.v1.ManagerMessage.$Shape): skein.v1.ManagerMessage & skein.v1.ManagerMessage.$Shape;
            static create(properties?: skein.v1.ManagerMessage.$Properties): skein.v1.ManagerMessage;

            /**
             * Encodes the specified ManagerMessage message. Does not implicitly {@link skein.v1.ManagerMessage.verify|verify} messages.
             * @param message ManagerMessage message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: skein.v1.ManagerMessage.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ManagerMessage message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {skein.v1.ManagerMessage & skein.v1.ManagerMessage.$Shape} ManagerMessage
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): skein.v1.ManagerMessage & skein.v1.ManagerMessage.$Shape;

            /**
             * Gets the type url for ManagerMessage
             * @param [prefix] Custom type url prefix, defaults to `"type.googleapis.com"`
             * @returns The type url
             */
            static getTypeUrl(prefix?: string): string;
        }

        namespace ManagerMessage {

            /** Properties of a ManagerMessage. */
            interface $Properties {

                /** ManagerMessage welcome */
                welcome?: (skein.v1.Welcome.$Properties|null);

                /** ManagerMessage heartbeat */
                heartbeat?: (skein.v1.HeartbeatReply.$Properties|null);

                /** ManagerMessage assignments */
                assignments?: (skein.v1.AssignmentSet.$Properties|null);

                /** ManagerMessage reportsTaken */
                reportsTaken?: (skein.v1.ReportsTaken.$Properties|null);

                /** ManagerMessage logRequest */
                logRequest?: (skein.v1.LogRequest.$Properties|null);

                /** ManagerMessage logCancel */
                logCancel?: (skein.v1.LogCancel.$Properties|null);

                /** ManagerMessage managers */
                managers?: (skein.v1.ManagerList.$Properties|null);

                /** ManagerMessage tunnelRequest */
                tunnelRequest?: (skein.v1.TunnelPart.$Properties|null);

                /** ManagerMessage question */
                question?: (skein.v1.Question.$Properties|null);

                /** ManagerMessage fragment */
                fragment?: (skein.v1.Fragment.$Properties|null);

                /** ManagerMessage kind */
                kind?: ("welcome"|"heartbeat"|"assignments"|"reportsTaken"|"logRequest"|"logCancel"|"managers"|"tunnelRequest"|"question"|"fragment");

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Narrowed shape of a ManagerMessage. */
            type $Shape = {
              welcome?: skein.v1.Welcome.$Shape|null;
              heartbeat?: skein.v1.HeartbeatReply.$Shape|null;
              assignments?: skein.v1.AssignmentSet.$Shape|null;
              reportsTaken?: skein.v1.ReportsTaken.$Shape|null;
              logRequest?: skein.v1.LogRequest.$Shape|null;
              logCancel?: skein.v1.LogCancel.$Shape|null;
              managers?: skein.v1.ManagerList.$Shape|null;
              tunnelRequest?: skein.v1.TunnelPart.$Shape|null;
              question?: skein.v1.Question.$Shape|null;
              fragment?: skein.v1.Fragment.$Shape|null;
              $unknowns?: Uint8Array[];
            } & (
              ({ kind?: undefined; welcome?: null; heartbeat?: null; assignments?: null; reportsTaken?: null; logRequest?: null; logCancel?: null; managers?: null; tunnelRequest?: null; question?: null; fragment?: null }|{ kind?: "welcome"; welcome: skein.v1.Welcome.$Shape; heartbeat?: null; assignments?: null; reportsTaken?: null; logRequest?: null; logCancel?: null; managers?: null; tunnelRequest?: null; question?: null; fragment?: null }|{ kind?: "heartbeat"; welcome?: null; heartbeat: skein.v1.HeartbeatReply.$Shape; assignments?: null; reportsTaken?: null; logRequest?: null; logCancel?: null; managers?: null; tunnelRequest?: null; question?: null; fragment?: null }|{ kind?: "assignments"; welcome?: null; heartbeat?: null; assignments: skein.v1.AssignmentSet.$Shape; reportsTaken?: null; logRequest?: null; logCancel?: null; managers?: null; tunnelRequest?: null; question?: null; fragment?: null }|{ kind?: "reportsTaken"; welcome?: null; heartbeat?: null; assignments?: null; reportsTaken: skein.v1.ReportsTaken.$Shape; logRequest?: null; logCancel?: null; managers?: null; tunnelRequest?: null; question?: null; fragment?: null }|{ kind?: "logRequest"; welcome?: null; heartbeat?: null; assignments?: null; reportsTaken?: null; logRequest: skein.v1.LogRequest.$Shape; logCancel?: null; managers?: null; tunnelRequest?: null; question?: null; fragment?: null }|{ kind?: "logCancel"; welcome?: null; heartbeat?: null; assignments?: null; reportsTaken?: null; logRequest?: null; logCancel: skein.v1.LogCancel.$Shape; managers?: null; tunnelRequest?: null; question?: null; fragment?: null }|{ kind?: "managers"; welcome?: null; heartbeat?: null; assignments?: null; reportsTaken?: null; logRequest?: null; logCancel?: null; managers: skein.v1.ManagerList.$Shape; tunnelRequest?: null; question?: null; fragment?: null }|{ kind?: "tunnelRequest"; welcome?: null; heartbeat?: null; assignments?: null; reportsTaken?: null; logRequest?: null; logCancel?: null; managers?: null; tunnelRequest: skein.v1.TunnelPart.$Shape; question?: null; fragment?: null }|{ kind?: "question"; welcome?: null; heartbeat?: null; assignments?: null; reportsTaken?: null; logRequest?: null; logCancel?: null; managers?: null; tunnelRequest?: null; question: skein.v1.Question.$Shape; fragment?: null }|{ kind?: "fragment"; welcome?: null; heartbeat?: null; assignments?: null; reportsTaken?: null; logRequest?: null; logCancel?: null; managers?: null; tunnelRequest?: null; question?: null; fragment: skein.v1.Fragment.$Shape })
            );
        }

        /**
         * Properties of a Welcome.
         * @deprecated Use skein.v1.Welcome.$Properties instead.
         */
        interface IWelcome extends skein.v1.Welcome.$Properties {
        }

        /** Represents a Welcome. */
        class Welcome {

            /**
             * Constructs a new Welcome.
             * @param [properties] Properties to set
             */
            constructor(properties?: skein.v1.Welcome.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Welcome nodeId. */
            nodeId: string;

            /** Welcome heartbeatMs. */
            heartbeatMs: number;

            /** Welcome spreadMs. */
            spreadMs: number;

            /** Welcome generation. */
            generation?: (skein.v1.Generation.$Properties|null);

            /**
             * Creates a new Welcome instance using the specified properties.
             * @param [properties] Properties to set
             * @returns Welcome instance
             */
            static create(properties: skein.v1.Welcome.$Shape): skein.v1.Welcome & skein.v1.Welcome.$Shape;
            static create(properties?: skein.v1.Welcome.$Properties): skein.v1.Welcome;

            /**
             * Encodes the specified Welcome message. Does not implicitly {@link skein.v1.Welcome.verify|verify} messages.
             * @param message Welcome message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: skein.v1.Welcome.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a Welcome message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {skein.v1.Welcome & skein.v1.Welcome.$Shape} Welcome
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): skein.v1.Welcome & skein.v1.Welcome.$Shape;

            /**
             * Gets the type url for Welcome
             * @param [prefix] Custom type url prefix, defaults to `"type.googleapis.com"`
             * @returns The type url
             */
            static getTypeUrl(prefix?: string): string;
        }

        namespace Welcome {

            /** Properties of a Welcome. */
            interface $Properties {

                /** Welcome nodeId */
                nodeId?: (string|null);

                /** Welcome heartbeatMs */
                heartbeatMs?: (number|null);

                /** Welcome spreadMs */
                spreadMs?: (number|null);

                /** Welcome generation */
                generation?: (skein.v1.Generation.$Properties|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a Welcome. */
            type $Shape = skein.v1.Welcome.$Properties;
        }

        /**
         * Properties of a HeartbeatReply.
         * @deprecated Use skein.v1.HeartbeatReply.$Properties instead.
         */
        interface IHeartbeatReply extends skein.v1.HeartbeatReply.$Properties {
        }

        /** Represents a HeartbeatReply. */
        class HeartbeatReply {

            /**
             * Constructs a new HeartbeatReply.
             * @param [properties] Properties to set
             */
            constructor(properties?: skein.v1.HeartbeatReply.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** HeartbeatReply heartbeatMs. */
            heartbeatMs: number;

            /** HeartbeatReply spreadMs. */
            spreadMs: number;

            /** HeartbeatReply generation. */
            generation?: (skein.v1.Generation.$Properties|null);

            /**
             * Creates a new HeartbeatReply instance using the specified properties.
             * @param [properties] Properties to set
             * @returns HeartbeatReply instance
             */
            static create(properties: skein.v1.HeartbeatReply.$Shape): skein.v1.HeartbeatReply & skein.v1.HeartbeatReply.$Shape;
            static create(properties?: skein.v1.HeartbeatReply.$Properties): skein.v1.HeartbeatReply;

            /**
             * Encodes the specified HeartbeatReply message. Does not implicitly {@link skein.v1.HeartbeatReply.verify|verify} messages.
             * @param message HeartbeatReply message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: skein.v1.HeartbeatReply.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a HeartbeatReply message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {skein.v1.HeartbeatReply & skein.v1.HeartbeatReply.$Shape} HeartbeatReply
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): skein.v1.HeartbeatReply & skein.v1.HeartbeatReply.$Shape;

            /**
             * Gets the type url for HeartbeatReply
             * @param [prefix] Custom type url prefix, defaults to `"type.googleapis.com"`
             * @returns The type url
             */
            static getTypeUrl(prefix?: string): string;
        }

        namespace HeartbeatReply {

            /** Properties of a HeartbeatReply. */
            interface $Properties {

                /** HeartbeatReply heartbeatMs */
                heartbeatMs?: (number|null);

                /** HeartbeatReply spreadMs */
                spreadMs?: (number|null);

                /** HeartbeatReply generation */
                generation?: (skein.v1.Generation.$Properties|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a HeartbeatReply. */
            type $Shape = skein.v1.HeartbeatReply.$Properties;
        }

        /**
         * Properties of an AssignmentSet.
         * @deprecated Use skein.v1.AssignmentSet.$Properties instead.
         */
        interface IAssignmentSet extends skein.v1.AssignmentSet.$Properties {
        }

        /** Represents an AssignmentSet. */
        class AssignmentSet {

            /**
             * Constructs a new AssignmentSet.
             * @param [properties] Properties to set
             */
            constructor(properties?: skein.v1.AssignmentSet.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** AssignmentSet complete. */
            complete: boolean;

            /** AssignmentSet last. */
            last: boolean;

            /** AssignmentSet put. */
            put: skein.v1.Assignment.$Properties[];

            /** AssignmentSet drop. */
            drop: string[];

            /** AssignmentSet shared. */
            shared: Uint8Array[];

            /** AssignmentSet kept. */
            kept: string[];

            /** AssignmentSet payloadsFollow. */
            payloadsFollow: boolean;

            /**
             * Creates a new AssignmentSet instance using the specified properties.
             * @param [properties] Properties to set
             * @returns AssignmentSet instance
             */
            static create(properties: skein.v1.AssignmentSet.$Shape): skein.v1.AssignmentSet & skein.v1.AssignmentSet.$Shape;
            static create(properties?: skein.v1.AssignmentSet.$Properties): skein.v1.AssignmentSet;

            /**
             * Encodes the specified AssignmentSet message. Does not implicitly {@link skein.v1.AssignmentSet.verify|verify} messages.
             * @param message AssignmentSet message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: skein.v1.AssignmentSet.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an AssignmentSet message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {skein.v1.AssignmentSet & skein.v1.AssignmentSet.$Shape} AssignmentSet
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): skein.v1.AssignmentSet & skein.v1.AssignmentSet.$Shape;

            /**
             * Gets the type url for AssignmentSet
             * @param [prefix] Custom type url prefix, defaults to `"type.googleapis.com"`
             * @returns The type url
             */
            static getTypeUrl(prefix?: string): string;
        }

        namespace AssignmentSet {

            /** Properties of an AssignmentSet. */
            interface $Properties {

                /** AssignmentSet complete */
                complete?: (boolean|null);

                /** AssignmentSet last */
                last?: (boolean|null);

                /** AssignmentSet put */
                put?: (skein.v1.Assignment.$Properties[]|null);

                /** AssignmentSet drop */
                drop?: (string[]|null);

                /** AssignmentSet shared */
                shared?: (Uint8Array[]|null);

                /** AssignmentSet kept */
                kept?: (string[]|null);

                /** AssignmentSet payloadsFollow */
                payloadsFollow?: (boolean|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of an AssignmentSet. */
            type $Shape = skein.v1.AssignmentSet.$Properties;
        }

        /**
         * Properties of an AssignmentGroup.
         * @deprecated Use skein.v1.AssignmentGroup.$Properties instead.
         */
        interface IAssignmentGroup extends skein.v1.AssignmentGroup.$Properties {
        }

        /** Represents an AssignmentGroup. */
        class AssignmentGroup {

            /**
             * Constructs a new AssignmentGroup.
             * @param [properties] Properties to set
             */
            constructor(properties?: skein.v1.AssignmentGroup.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** AssignmentGroup put. */
            put: skein.v1.Assignment.$Properties[];

            /** AssignmentGroup drop. */
            drop: string[];

            /**
             * Creates a new AssignmentGroup instance using the specified properties.
             * @param [properties] Properties to set
             * @returns AssignmentGroup instance
             */
            static create(properties: skein.v1.AssignmentGroup.$Shape): skein.v1.AssignmentGroup & skein.v1.AssignmentGroup.$Shape;
            static create(properties?: skein.v1.AssignmentGroup.$Properties): skein.v1.AssignmentGroup;

            /**
             * Encodes the specified AssignmentGroup message. Does not implicitly {@link skein.v1.AssignmentGroup.verify|verify} messages.
             * @param message AssignmentGroup message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: skein.v1.AssignmentGroup.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an AssignmentGroup message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {skein.v1.AssignmentGroup & skein.v1.AssignmentGroup.$Shape} AssignmentGroup
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): skein.v1.AssignmentGroup & skein.v1.AssignmentGroup.$Shape;

            /**
             * Gets the type url for AssignmentGroup
             * @param [prefix] Custom type url prefix, defaults to `"type.googleapis.com"`
             * @returns The type url
             */
            static getTypeUrl(prefix?: string): string;
        }

        namespace AssignmentGroup {

            /** Properties of an AssignmentGroup. */
            interface $Properties {

                /** AssignmentGroup put */
                put?: (skein.v1.Assignment.$Properties[]|null);

                /** AssignmentGroup drop */
                drop?: (string[]|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of an AssignmentGroup. */
            type $Shape = skein.v1.AssignmentGroup.$Properties;
        }

        /**
         * Properties of an Assignment.
         * @deprecated Use skein.v1.Assignment.$Properties instead.
         */
        interface IAssignment extends skein.v1.Assignment.$Properties {
        }

        /** Represents an Assignment. */
        class Assignment {

            /**
             * Constructs a new Assignment.
             * @param [properties] Properties to set
             */
            constructor(properties?: skein.v1.Assignment.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Assignment key. */
            key: string;

            /** Assignment item. */
            item: Uint8Array;

            /**
             * Creates a new Assignment instance using the specified properties.
             * @param [properties] Properties to set
             * @returns Assignment instance
             */
            static create(properties: skein.v1.Assignment.$Shape): skein.v1.Assignment & skein.v1.Assignment.$Shape;
            static create(properties?: skein.v1.Assignment.$Properties): skein.v1.Assignment;

            /**
             * Encodes the specified Assignment message. Does not implicitly {@link skein.v1.Assignment.verify|verify} messages.
             * @param message Assignment message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: skein.v1.Assignment.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an Assignment message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {skein.v1.Assignment & skein.v1.Assignment.$Shape} Assignment
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): skein.v1.Assignment & skein.v1.Assignment.$Shape;

            /**
             * Gets the type url for Assignment
             * @param [prefix] Custom type url prefix, defaults to `"type.googleapis.com"`
             * @returns The type url
             */
            static getTypeUrl(prefix?: string): string;
        }

        namespace Assignment {

            /** Properties of an Assignment. */
            interface $Properties {

                /** Assignment key */
                key?: (string|null);

                /** Assignment item */
                item?: (Uint8Array|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of an Assignment. */
            type $Shape = skein.v1.Assignment.$Properties;
        }

        /**
         * Properties of a ReportsTaken.
         * @deprecated Use skein.v1.ReportsTaken.$Properties instead.
         */
        interface IReportsTaken extends skein.v1.ReportsTaken.$Properties {
        }

        /** Represents a ReportsTaken. */
        class ReportsTaken {

            /**
             * Constructs a new ReportsTaken.
             * @param [properties] Properties to set
             */
            constructor(properties?: skein.v1.ReportsTaken.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** ReportsTaken sequence. */
            sequence: number;

            /**
             * Creates a new ReportsTaken instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ReportsTaken instance
             */
            static create(properties: skein.v1.ReportsTaken.$Shape): skein.v1.ReportsTaken & skein.v1.ReportsTaken.$Shape;
            static create(properties?: skein.v1.ReportsTaken.$Properties): skein.v1.ReportsTaken;

            /**
             * Encodes the specified ReportsTaken message. Does not implicitly {@link skein.v1.ReportsTaken.verify|verify} messages.
             * @param message ReportsTaken message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: skein.v1.ReportsTaken.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ReportsTaken message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {skein.v1.ReportsTaken & skein.v1.ReportsTaken.$Shape} ReportsTaken
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): skein.v1.ReportsTaken & skein.v1.ReportsTaken.$Shape;

            /**
             * Gets the type url for ReportsTaken
             * @param [prefix] Custom type url prefix, defaults to `"type.googleapis.com"`
             * @returns The type url
             */
            static getTypeUrl(prefix?: string): string;
        }

        namespace ReportsTaken {

            /** Properties of a ReportsTaken. */
            interface $Properties {

                /** ReportsTaken sequence */
                sequence?: (number|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ReportsTaken. */
            type $Shape = skein.v1.ReportsTaken.$Properties;
        }

        /**
         * Properties of a ManagerList.
         * @deprecated Use skein.v1.ManagerList.$Properties instead.
         */
        interface IManagerList extends skein.v1.ManagerList.$Properties {
        }

        /** Represents a ManagerList. */
        class ManagerList {

            /**
             * Constructs a new ManagerList.
             * @param [properties] Properties to set
             */
            constructor(properties?: skein.v1.ManagerList.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** ManagerList managers. */
            managers: skein.v1.ManagerAddress.$Properties[];

            /**
             * Creates a new ManagerList instance using the specified properties.
             * @param [properties] Properties to set
             * @returns ManagerList instance
             */
            static create(properties: skein.v1.ManagerList.$Shape): skein.v1.ManagerList & skein.v1.ManagerList.$Shape;
            static create(properties?: skein.v1.ManagerList.$Properties): skein.v1.ManagerList;

            /**
             * Encodes the specified ManagerList message. Does not implicitly {@link skein.v1.ManagerList.verify|verify} messages.
             * @param message ManagerList message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: skein.v1.ManagerList.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a ManagerList message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {skein.v1.ManagerList & skein.v1.ManagerList.$Shape} ManagerList
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): skein.v1.ManagerList & skein.v1.ManagerList.$Shape;

            /**
             * Gets the type url for ManagerList
             * @param [prefix] Custom type url prefix, defaults to `"type.googleapis.com"`
             * @returns The type url
             */
            static getTypeUrl(prefix?: string): string;
        }

        namespace ManagerList {

            /** Properties of a ManagerList. */
            interface $Properties {

                /** ManagerList managers */
                managers?: (skein.v1.ManagerAddress.$Properties[]|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a ManagerList. */
            type $Shape = skein.v1.ManagerList.$Properties;
        }

        /**
         * Properties of a Question.
         * @deprecated Use skein.v1.Question.$Properties instead.
         */
        interface IQuestion extends skein.v1.Question.$Properties {
        }

        /** Represents a Question. */
        class Question {

            /**
             * Constructs a new Question.
             * @param [properties] Properties to set
             */
            constructor(properties?: skein.v1.Question.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Question id. */
            id: number;

            /** Question topic. */
            topic: string;

            /** Question body. */
            body: Uint8Array;

            /**
             * Creates a new Question instance using the specified properties.
             * @param [properties] Properties to set
             * @returns Question instance
             */
            static create(properties: skein.v1.Question.$Shape): skein.v1.Question & skein.v1.Question.$Shape;
            static create(properties?: skein.v1.Question.$Properties): skein.v1.Question;

            /**
             * Encodes the specified Question message. Does not implicitly {@link skein.v1.Question.verify|verify} messages.
             * @param message Question message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: skein.v1.Question.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a Question message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {skein.v1.Question & skein.v1.Question.$Shape} Question
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): skein.v1.Question & skein.v1.Question.$Shape;

            /**
             * Gets the type url for Question
             * @param [prefix] Custom type url prefix, defaults to `"type.googleapis.com"`
             * @returns The type url
             */
            static getTypeUrl(prefix?: string): string;
        }

        namespace Question {

            /** Properties of a Question. */
            interface $Properties {

                /** Question id */
                id?: (number|null);

                /** Question topic */
                topic?: (string|null);

                /** Question body */
                body?: (Uint8Array|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a Question. */
            type $Shape = skein.v1.Question.$Properties;
        }

        /**
         * Properties of a Reply.
         * @deprecated Use skein.v1.Reply.$Properties instead.
         */
        interface IReply extends skein.v1.Reply.$Properties {
        }

        /** Represents a Reply. */
        class Reply {

            /**
             * Constructs a new Reply.
             * @param [properties] Properties to set
             */
            constructor(properties?: skein.v1.Reply.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** Reply id. */
            id: number;

            /** Reply body. */
            body: Uint8Array;

            /** Reply error. */
            error: string;

            /**
             * Creates a new Reply instance using the specified properties.
             * @param [properties] Properties to set
             * @returns Reply instance
             */
            static create(properties: skein.v1.Reply.$Shape): skein.v1.Reply & skein.v1.Reply.$Shape;
            static create(properties?: skein.v1.Reply.$Properties): skein.v1.Reply;

            /**
             * Encodes the specified Reply message. Does not implicitly {@link skein.v1.Reply.verify|verify} messages.
             * @param message Reply message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: skein.v1.Reply.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a Reply message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {skein.v1.Reply & skein.v1.Reply.$Shape} Reply
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): skein.v1.Reply & skein.v1.Reply.$Shape;

            /**
             * Gets the type url for Reply
             * @param [prefix] Custom type url prefix, defaults to `"type.googleapis.com"`
             * @returns The type url
             */
            static getTypeUrl(prefix?: string): string;
        }

        namespace Reply {

            /** Properties of a Reply. */
            interface $Properties {

                /** Reply id */
                id?: (number|null);

                /** Reply body */
                body?: (Uint8Array|null);

                /** Reply error */
                error?: (string|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a Reply. */
            type $Shape = skein.v1.Reply.$Properties;
        }

        /**
         * Properties of a LogRequest.
         * @deprecated Use skein.v1.LogRequest.$Properties instead.
         */
        interface ILogRequest extends skein.v1.LogRequest.$Properties {
        }

        /** Represents a LogRequest. */
        class LogRequest {

            /**
             * Constructs a new LogRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: skein.v1.LogRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** LogRequest id. */
            id: string;

            /** LogRequest taskId. */
            taskId: string;

            /** LogRequest follow. */
            follow: boolean;

            /** LogRequest stdout. */
            stdout: boolean;

            /** LogRequest stderr. */
            stderr: boolean;

            /** LogRequest tail. */
            tail: string;

            /** LogRequest since. */
            since: string;

            /** LogRequest search. */
            search: string;

            /** LogRequest ignoresCase. */
            ignoresCase: boolean;

            /** LogRequest largeChunks. */
            largeChunks: boolean;

            /**
             * Creates a new LogRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns LogRequest instance
             */
            static create(properties: skein.v1.LogRequest.$Shape): skein.v1.LogRequest & skein.v1.LogRequest.$Shape;
            static create(properties?: skein.v1.LogRequest.$Properties): skein.v1.LogRequest;

            /**
             * Encodes the specified LogRequest message. Does not implicitly {@link skein.v1.LogRequest.verify|verify} messages.
             * @param message LogRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: skein.v1.LogRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a LogRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {skein.v1.LogRequest & skein.v1.LogRequest.$Shape} LogRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): skein.v1.LogRequest & skein.v1.LogRequest.$Shape;

            /**
             * Gets the type url for LogRequest
             * @param [prefix] Custom type url prefix, defaults to `"type.googleapis.com"`
             * @returns The type url
             */
            static getTypeUrl(prefix?: string): string;
        }

        namespace LogRequest {

            /** Properties of a LogRequest. */
            interface $Properties {

                /** LogRequest id */
                id?: (string|null);

                /** LogRequest taskId */
                taskId?: (string|null);

                /** LogRequest follow */
                follow?: (boolean|null);

                /** LogRequest stdout */
                stdout?: (boolean|null);

                /** LogRequest stderr */
                stderr?: (boolean|null);

                /** LogRequest tail */
                tail?: (string|null);

                /** LogRequest since */
                since?: (string|null);

                /** LogRequest search */
                search?: (string|null);

                /** LogRequest ignoresCase */
                ignoresCase?: (boolean|null);

                /** LogRequest largeChunks */
                largeChunks?: (boolean|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a LogRequest. */
            type $Shape = skein.v1.LogRequest.$Properties;
        }

        /**
         * Properties of a LogCancel.
         * @deprecated Use skein.v1.LogCancel.$Properties instead.
         */
        interface ILogCancel extends skein.v1.LogCancel.$Properties {
        }

        /** Represents a LogCancel. */
        class LogCancel {

            /**
             * Constructs a new LogCancel.
             * @param [properties] Properties to set
             */
            constructor(properties?: skein.v1.LogCancel.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** LogCancel id. */
            id: string;

            /**
             * Creates a new LogCancel instance using the specified properties.
             * @param [properties] Properties to set
             * @returns LogCancel instance
             */
            static create(properties: skein.v1.LogCancel.$Shape): skein.v1.LogCancel & skein.v1.LogCancel.$Shape;
            static create(properties?: skein.v1.LogCancel.$Properties): skein.v1.LogCancel;

            /**
             * Encodes the specified LogCancel message. Does not implicitly {@link skein.v1.LogCancel.verify|verify} messages.
             * @param message LogCancel message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: skein.v1.LogCancel.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a LogCancel message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {skein.v1.LogCancel & skein.v1.LogCancel.$Shape} LogCancel
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): skein.v1.LogCancel & skein.v1.LogCancel.$Shape;

            /**
             * Gets the type url for LogCancel
             * @param [prefix] Custom type url prefix, defaults to `"type.googleapis.com"`
             * @returns The type url
             */
            static getTypeUrl(prefix?: string): string;
        }

        namespace LogCancel {

            /** Properties of a LogCancel. */
            interface $Properties {

                /** LogCancel id */
                id?: (string|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a LogCancel. */
            type $Shape = skein.v1.LogCancel.$Properties;
        }

        /**
         * Properties of a LogChunk.
         * @deprecated Use skein.v1.LogChunk.$Properties instead.
         */
        interface ILogChunk extends skein.v1.LogChunk.$Properties {
        }

        /** Represents a LogChunk. */
        class LogChunk {

            /**
             * Constructs a new LogChunk.
             * @param [properties] Properties to set
             */
            constructor(properties?: skein.v1.LogChunk.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** LogChunk id. */
            id: string;

            /** LogChunk lines. */
            lines: skein.v1.LogLine.$Properties[];

            /** LogChunk error. */
            error: string;

            /**
             * Creates a new LogChunk instance using the specified properties.
             * @param [properties] Properties to set
             * @returns LogChunk instance
             */
            static create(properties: skein.v1.LogChunk.$Shape): skein.v1.LogChunk & skein.v1.LogChunk.$Shape;
            static create(properties?: skein.v1.LogChunk.$Properties): skein.v1.LogChunk;

            /**
             * Encodes the specified LogChunk message. Does not implicitly {@link skein.v1.LogChunk.verify|verify} messages.
             * @param message LogChunk message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: skein.v1.LogChunk.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a LogChunk message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {skein.v1.LogChunk & skein.v1.LogChunk.$Shape} LogChunk
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): skein.v1.LogChunk & skein.v1.LogChunk.$Shape;

            /**
             * Gets the type url for LogChunk
             * @param [prefix] Custom type url prefix, defaults to `"type.googleapis.com"`
             * @returns The type url
             */
            static getTypeUrl(prefix?: string): string;
        }

        namespace LogChunk {

            /** Properties of a LogChunk. */
            interface $Properties {

                /** LogChunk id */
                id?: (string|null);

                /** LogChunk lines */
                lines?: (skein.v1.LogLine.$Properties[]|null);

                /** LogChunk error */
                error?: (string|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a LogChunk. */
            type $Shape = skein.v1.LogChunk.$Properties;
        }

        /**
         * Properties of a LogLine.
         * @deprecated Use skein.v1.LogLine.$Properties instead.
         */
        interface ILogLine extends skein.v1.LogLine.$Properties {
        }

        /** Represents a LogLine. */
        class LogLine {

            /**
             * Constructs a new LogLine.
             * @param [properties] Properties to set
             */
            constructor(properties?: skein.v1.LogLine.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** LogLine stream. */
            stream: number;

            /** LogLine timestamp. */
            timestamp: string;

            /** LogLine text. */
            text: Uint8Array;

            /**
             * Creates a new LogLine instance using the specified properties.
             * @param [properties] Properties to set
             * @returns LogLine instance
             */
            static create(properties: skein.v1.LogLine.$Shape): skein.v1.LogLine & skein.v1.LogLine.$Shape;
            static create(properties?: skein.v1.LogLine.$Properties): skein.v1.LogLine;

            /**
             * Encodes the specified LogLine message. Does not implicitly {@link skein.v1.LogLine.verify|verify} messages.
             * @param message LogLine message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: skein.v1.LogLine.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a LogLine message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {skein.v1.LogLine & skein.v1.LogLine.$Shape} LogLine
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): skein.v1.LogLine & skein.v1.LogLine.$Shape;

            /**
             * Gets the type url for LogLine
             * @param [prefix] Custom type url prefix, defaults to `"type.googleapis.com"`
             * @returns The type url
             */
            static getTypeUrl(prefix?: string): string;
        }

        namespace LogLine {

            /** Properties of a LogLine. */
            interface $Properties {

                /** LogLine stream */
                stream?: (number|null);

                /** LogLine timestamp */
                timestamp?: (string|null);

                /** LogLine text */
                text?: (Uint8Array|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a LogLine. */
            type $Shape = skein.v1.LogLine.$Properties;
        }

        /**
         * Properties of a PublishLogResponse.
         * @deprecated Use skein.v1.PublishLogResponse.$Properties instead.
         */
        interface IPublishLogResponse extends skein.v1.PublishLogResponse.$Properties {
        }

        /** Represents a PublishLogResponse. */
        class PublishLogResponse {

            /**
             * Constructs a new PublishLogResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: skein.v1.PublishLogResponse.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /**
             * Creates a new PublishLogResponse instance using the specified properties.
             * @param [properties] Properties to set
             * @returns PublishLogResponse instance
             */
            static create(properties: skein.v1.PublishLogResponse.$Shape): skein.v1.PublishLogResponse & skein.v1.PublishLogResponse.$Shape;
            static create(properties?: skein.v1.PublishLogResponse.$Properties): skein.v1.PublishLogResponse;

            /**
             * Encodes the specified PublishLogResponse message. Does not implicitly {@link skein.v1.PublishLogResponse.verify|verify} messages.
             * @param message PublishLogResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: skein.v1.PublishLogResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a PublishLogResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {skein.v1.PublishLogResponse & skein.v1.PublishLogResponse.$Shape} PublishLogResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): skein.v1.PublishLogResponse & skein.v1.PublishLogResponse.$Shape;

            /**
             * Gets the type url for PublishLogResponse
             * @param [prefix] Custom type url prefix, defaults to `"type.googleapis.com"`
             * @returns The type url
             */
            static getTypeUrl(prefix?: string): string;
        }

        namespace PublishLogResponse {

            /** Properties of a PublishLogResponse. */
            interface $Properties {

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a PublishLogResponse. */
            type $Shape = skein.v1.PublishLogResponse.$Properties;
        }

        /**
         * Properties of an AttachRequest.
         * @deprecated Use skein.v1.AttachRequest.$Properties instead.
         */
        interface IAttachRequest extends skein.v1.AttachRequest.$Properties {
        }

        /** Represents an AttachRequest. */
        class AttachRequest {

            /**
             * Constructs a new AttachRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: skein.v1.AttachRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** AttachRequest request. */
            request: Uint8Array;

            /**
             * Creates a new AttachRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns AttachRequest instance
             */
            static create(properties: skein.v1.AttachRequest.$Shape): skein.v1.AttachRequest & skein.v1.AttachRequest.$Shape;
            static create(properties?: skein.v1.AttachRequest.$Properties): skein.v1.AttachRequest;

            /**
             * Encodes the specified AttachRequest message. Does not implicitly {@link skein.v1.AttachRequest.verify|verify} messages.
             * @param message AttachRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: skein.v1.AttachRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an AttachRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {skein.v1.AttachRequest & skein.v1.AttachRequest.$Shape} AttachRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): skein.v1.AttachRequest & skein.v1.AttachRequest.$Shape;

            /**
             * Gets the type url for AttachRequest
             * @param [prefix] Custom type url prefix, defaults to `"type.googleapis.com"`
             * @returns The type url
             */
            static getTypeUrl(prefix?: string): string;
        }

        namespace AttachRequest {

            /** Properties of an AttachRequest. */
            interface $Properties {

                /** AttachRequest request */
                request?: (Uint8Array|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of an AttachRequest. */
            type $Shape = skein.v1.AttachRequest.$Properties;
        }

        /**
         * Properties of an AttachResponse.
         * @deprecated Use skein.v1.AttachResponse.$Properties instead.
         */
        interface IAttachResponse extends skein.v1.AttachResponse.$Properties {
        }

        /** Represents an AttachResponse. */
        class AttachResponse {

            /**
             * Constructs a new AttachResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: skein.v1.AttachResponse.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** AttachResponse id. */
            id: string;

            /** AttachResponse taskId. */
            taskId: string;

            /**
             * Creates a new AttachResponse instance using the specified properties.
             * @param [properties] Properties to set
             * @returns AttachResponse instance
             */
            static create(properties: skein.v1.AttachResponse.$Shape): skein.v1.AttachResponse & skein.v1.AttachResponse.$Shape;
            static create(properties?: skein.v1.AttachResponse.$Properties): skein.v1.AttachResponse;

            /**
             * Encodes the specified AttachResponse message. Does not implicitly {@link skein.v1.AttachResponse.verify|verify} messages.
             * @param message AttachResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: skein.v1.AttachResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes an AttachResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {skein.v1.AttachResponse & skein.v1.AttachResponse.$Shape} AttachResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): skein.v1.AttachResponse & skein.v1.AttachResponse.$Shape;

            /**
             * Gets the type url for AttachResponse
             * @param [prefix] Custom type url prefix, defaults to `"type.googleapis.com"`
             * @returns The type url
             */
            static getTypeUrl(prefix?: string): string;
        }

        namespace AttachResponse {

            /** Properties of an AttachResponse. */
            interface $Properties {

                /** AttachResponse id */
                id?: (string|null);

                /** AttachResponse taskId */
                taskId?: (string|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of an AttachResponse. */
            type $Shape = skein.v1.AttachResponse.$Properties;
        }

        /**
         * Properties of a DetachRequest.
         * @deprecated Use skein.v1.DetachRequest.$Properties instead.
         */
        interface IDetachRequest extends skein.v1.DetachRequest.$Properties {
        }

        /** Represents a DetachRequest. */
        class DetachRequest {

            /**
             * Constructs a new DetachRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: skein.v1.DetachRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** DetachRequest id. */
            id: string;

            /**
             * Creates a new DetachRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns DetachRequest instance
             */
            static create(properties: skein.v1.DetachRequest.$Shape): skein.v1.DetachRequest & skein.v1.DetachRequest.$Shape;
            static create(properties?: skein.v1.DetachRequest.$Properties): skein.v1.DetachRequest;

            /**
             * Encodes the specified DetachRequest message. Does not implicitly {@link skein.v1.DetachRequest.verify|verify} messages.
             * @param message DetachRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: skein.v1.DetachRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a DetachRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {skein.v1.DetachRequest & skein.v1.DetachRequest.$Shape} DetachRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): skein.v1.DetachRequest & skein.v1.DetachRequest.$Shape;

            /**
             * Gets the type url for DetachRequest
             * @param [prefix] Custom type url prefix, defaults to `"type.googleapis.com"`
             * @returns The type url
             */
            static getTypeUrl(prefix?: string): string;
        }

        namespace DetachRequest {

            /** Properties of a DetachRequest. */
            interface $Properties {

                /** DetachRequest id */
                id?: (string|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a DetachRequest. */
            type $Shape = skein.v1.DetachRequest.$Properties;
        }

        /**
         * Properties of a DetachResponse.
         * @deprecated Use skein.v1.DetachResponse.$Properties instead.
         */
        interface IDetachResponse extends skein.v1.DetachResponse.$Properties {
        }

        /** Represents a DetachResponse. */
        class DetachResponse {

            /**
             * Constructs a new DetachResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: skein.v1.DetachResponse.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /**
             * Creates a new DetachResponse instance using the specified properties.
             * @param [properties] Properties to set
             * @returns DetachResponse instance
             */
            static create(properties: skein.v1.DetachResponse.$Shape): skein.v1.DetachResponse & skein.v1.DetachResponse.$Shape;
            static create(properties?: skein.v1.DetachResponse.$Properties): skein.v1.DetachResponse;

            /**
             * Encodes the specified DetachResponse message. Does not implicitly {@link skein.v1.DetachResponse.verify|verify} messages.
             * @param message DetachResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: skein.v1.DetachResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a DetachResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {skein.v1.DetachResponse & skein.v1.DetachResponse.$Shape} DetachResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): skein.v1.DetachResponse & skein.v1.DetachResponse.$Shape;

            /**
             * Gets the type url for DetachResponse
             * @param [prefix] Custom type url prefix, defaults to `"type.googleapis.com"`
             * @returns The type url
             */
            static getTypeUrl(prefix?: string): string;
        }

        namespace DetachResponse {

            /** Properties of a DetachResponse. */
            interface $Properties {

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a DetachResponse. */
            type $Shape = skein.v1.DetachResponse.$Properties;
        }

        /**
         * Properties of a CacheImageRequest.
         * @deprecated Use skein.v1.CacheImageRequest.$Properties instead.
         */
        interface ICacheImageRequest extends skein.v1.CacheImageRequest.$Properties {
        }

        /** Represents a CacheImageRequest. */
        class CacheImageRequest {

            /**
             * Constructs a new CacheImageRequest.
             * @param [properties] Properties to set
             */
            constructor(properties?: skein.v1.CacheImageRequest.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** CacheImageRequest request. */
            request: Uint8Array;

            /**
             * Creates a new CacheImageRequest instance using the specified properties.
             * @param [properties] Properties to set
             * @returns CacheImageRequest instance
             */
            static create(properties: skein.v1.CacheImageRequest.$Shape): skein.v1.CacheImageRequest & skein.v1.CacheImageRequest.$Shape;
            static create(properties?: skein.v1.CacheImageRequest.$Properties): skein.v1.CacheImageRequest;

            /**
             * Encodes the specified CacheImageRequest message. Does not implicitly {@link skein.v1.CacheImageRequest.verify|verify} messages.
             * @param message CacheImageRequest message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: skein.v1.CacheImageRequest.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a CacheImageRequest message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {skein.v1.CacheImageRequest & skein.v1.CacheImageRequest.$Shape} CacheImageRequest
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): skein.v1.CacheImageRequest & skein.v1.CacheImageRequest.$Shape;

            /**
             * Gets the type url for CacheImageRequest
             * @param [prefix] Custom type url prefix, defaults to `"type.googleapis.com"`
             * @returns The type url
             */
            static getTypeUrl(prefix?: string): string;
        }

        namespace CacheImageRequest {

            /** Properties of a CacheImageRequest. */
            interface $Properties {

                /** CacheImageRequest request */
                request?: (Uint8Array|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a CacheImageRequest. */
            type $Shape = skein.v1.CacheImageRequest.$Properties;
        }

        /**
         * Properties of a CacheImageResponse.
         * @deprecated Use skein.v1.CacheImageResponse.$Properties instead.
         */
        interface ICacheImageResponse extends skein.v1.CacheImageResponse.$Properties {
        }

        /** Represents a CacheImageResponse. */
        class CacheImageResponse {

            /**
             * Constructs a new CacheImageResponse.
             * @param [properties] Properties to set
             */
            constructor(properties?: skein.v1.CacheImageResponse.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** CacheImageResponse response. */
            response: Uint8Array;

            /**
             * Creates a new CacheImageResponse instance using the specified properties.
             * @param [properties] Properties to set
             * @returns CacheImageResponse instance
             */
            static create(properties: skein.v1.CacheImageResponse.$Shape): skein.v1.CacheImageResponse & skein.v1.CacheImageResponse.$Shape;
            static create(properties?: skein.v1.CacheImageResponse.$Properties): skein.v1.CacheImageResponse;

            /**
             * Encodes the specified CacheImageResponse message. Does not implicitly {@link skein.v1.CacheImageResponse.verify|verify} messages.
             * @param message CacheImageResponse message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: skein.v1.CacheImageResponse.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a CacheImageResponse message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {skein.v1.CacheImageResponse & skein.v1.CacheImageResponse.$Shape} CacheImageResponse
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): skein.v1.CacheImageResponse & skein.v1.CacheImageResponse.$Shape;

            /**
             * Gets the type url for CacheImageResponse
             * @param [prefix] Custom type url prefix, defaults to `"type.googleapis.com"`
             * @returns The type url
             */
            static getTypeUrl(prefix?: string): string;
        }

        namespace CacheImageResponse {

            /** Properties of a CacheImageResponse. */
            interface $Properties {

                /** CacheImageResponse response */
                response?: (Uint8Array|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a CacheImageResponse. */
            type $Shape = skein.v1.CacheImageResponse.$Properties;
        }

        /**
         * Properties of a TunnelPart.
         * @deprecated Use skein.v1.TunnelPart.$Properties instead.
         */
        interface ITunnelPart extends skein.v1.TunnelPart.$Properties {
        }

        /** Represents a TunnelPart. */
        class TunnelPart {

            /**
             * Constructs a new TunnelPart.
             * @param [properties] Properties to set
             */
            constructor(properties?: skein.v1.TunnelPart.$Properties);

            /** Unknown fields preserved while decoding when enabled */
            $unknowns?: Uint8Array[];

            /** TunnelPart id. */
            id: string;

            /** TunnelPart error. */
            error: string;

            /**
             * Creates a new TunnelPart instance using the specified properties.
             * @param [properties] Properties to set
             * @returns TunnelPart instance
             */
            static create(properties: skein.v1.TunnelPart.$Shape): skein.v1.TunnelPart & skein.v1.TunnelPart.$Shape;
            static create(properties?: skein.v1.TunnelPart.$Properties): skein.v1.TunnelPart;

            /**
             * Encodes the specified TunnelPart message. Does not implicitly {@link skein.v1.TunnelPart.verify|verify} messages.
             * @param message TunnelPart message or plain object to encode
             * @param [writer] Writer to encode to
             * @returns Writer
             */
            static encode(message: skein.v1.TunnelPart.$Properties, writer?: $protobuf.Writer): $protobuf.Writer;

            /**
             * Decodes a TunnelPart message from the specified reader or buffer.
             * @param reader Reader or buffer to decode from
             * @param [length] Message length if known beforehand
             * @returns {skein.v1.TunnelPart & skein.v1.TunnelPart.$Shape} TunnelPart
             * @throws {Error} If the payload is not a reader or valid buffer
             * @throws {$protobuf.util.ProtocolError} If required fields are missing
             */
            static decode(reader: ($protobuf.Reader|Uint8Array), length?: number): skein.v1.TunnelPart & skein.v1.TunnelPart.$Shape;

            /**
             * Gets the type url for TunnelPart
             * @param [prefix] Custom type url prefix, defaults to `"type.googleapis.com"`
             * @returns The type url
             */
            static getTypeUrl(prefix?: string): string;
        }

        namespace TunnelPart {

            /** Properties of a TunnelPart. */
            interface $Properties {

                /** TunnelPart id */
                id?: (string|null);

                /** TunnelPart error */
                error?: (string|null);

                /** Unknown fields preserved while decoding when enabled */
                $unknowns?: Uint8Array[];
            }

            /** Shape of a TunnelPart. */
            type $Shape = skein.v1.TunnelPart.$Properties;
        }

        /** Represents an Authority */
        class Authority extends $protobuf.rpc.Service {

            /**
             * Constructs a new Authority service.
             * @param rpcImpl RPC implementation
             * @param [requestDelimited=false] Whether requests are length-delimited
             * @param [responseDelimited=false] Whether responses are length-delimited
             */
            constructor(rpcImpl: $protobuf.RPCImpl, requestDelimited?: boolean, responseDelimited?: boolean);

            /**
             * Creates new Authority service using the specified rpc implementation.
             * @param rpcImpl RPC implementation
             * @param [requestDelimited=false] Whether requests are length-delimited
             * @param [responseDelimited=false] Whether responses are length-delimited
             * @returns RPC service. Useful where requests and/or responses are streamed.
             */
            static create(rpcImpl: $protobuf.RPCImpl, requestDelimited?: boolean, responseDelimited?: boolean): Authority;

            /** Calls GetRoot. */
            getRoot: skein.v1.Authority.GetRoot;

            /** Calls Issue. */
            issue: skein.v1.Authority.Issue;

            /** Calls FormerKey. */
            formerKey: skein.v1.Authority.FormerKey;
        }

        namespace Authority {

            /**
             * Callback as used by {@link skein.v1.Authority#getRoot}.
             * @param error Error, if any
             * @param [response] GetRootResponse
             */
            type GetRootCallback = (error: (Error|null), response?: skein.v1.GetRootResponse) => void;

            /** Calls GetRoot. */
            type GetRoot = {
              (request: skein.v1.IGetRootRequest, callback: skein.v1.Authority.GetRootCallback): void;
              (request: skein.v1.IGetRootRequest): Promise<skein.v1.GetRootResponse>;
              readonly name: "GetRoot";
              readonly path: "/skein.v1.Authority/GetRoot";
              readonly requestType: "GetRootRequest";
              readonly responseType: "GetRootResponse";
              readonly requestStream: undefined;
              readonly responseStream: undefined;
            };

            /**
             * Callback as used by {@link skein.v1.Authority#issue}.
             * @param error Error, if any
             * @param [response] IssueResponse
             */
            type IssueCallback = (error: (Error|null), response?: skein.v1.IssueResponse) => void;

            /** Calls Issue. */
            type Issue = {
              (request: skein.v1.IIssueRequest, callback: skein.v1.Authority.IssueCallback): void;
              (request: skein.v1.IIssueRequest): Promise<skein.v1.IssueResponse>;
              readonly name: "Issue";
              readonly path: "/skein.v1.Authority/Issue";
              readonly requestType: "IssueRequest";
              readonly responseType: "IssueResponse";
              readonly requestStream: undefined;
              readonly responseStream: undefined;
            };

            /**
             * Callback as used by {@link skein.v1.Authority#formerKey}.
             * @param error Error, if any
             * @param [response] FormerKeyResponse
             */
            type FormerKeyCallback = (error: (Error|null), response?: skein.v1.FormerKeyResponse) => void;

            /** Calls FormerKey. */
            type FormerKey = {
              (request: skein.v1.IFormerKeyRequest, callback: skein.v1.Authority.FormerKeyCallback): void;
              (request: skein.v1.IFormerKeyRequest): Promise<skein.v1.FormerKeyResponse>;
              readonly name: "FormerKey";
              readonly path: "/skein.v1.Authority/FormerKey";
              readonly requestType: "FormerKeyRequest";
              readonly responseType: "FormerKeyResponse";
              readonly requestStream: undefined;
              readonly responseStream: undefined;
            };
        }

        /** Represents a Managers */
        class Managers extends $protobuf.rpc.Service {

            /**
             * Constructs a new Managers service.
             * @param rpcImpl RPC implementation
             * @param [requestDelimited=false] Whether requests are length-delimited
             * @param [responseDelimited=false] Whether responses are length-delimited
             */
            constructor(rpcImpl: $protobuf.RPCImpl, requestDelimited?: boolean, responseDelimited?: boolean);

            /**
             * Creates new Managers service using the specified rpc implementation.
             * @param rpcImpl RPC implementation
             * @param [requestDelimited=false] Whether requests are length-delimited
             * @param [responseDelimited=false] Whether responses are length-delimited
             * @returns RPC service. Useful where requests and/or responses are streamed.
             */
            static create(rpcImpl: $protobuf.RPCImpl, requestDelimited?: boolean, responseDelimited?: boolean): Managers;

            /** Calls Join. */
            join: skein.v1.Managers.Join;

            /** Calls Leave. */
            leave: skein.v1.Managers.Leave;

            /** Calls Ping. */
            ping: skein.v1.Managers.Ping;

            /** Calls CheckJoin. */
            checkJoin: skein.v1.Managers.CheckJoin;

            /** Calls CompareGenerations. */
            compareGenerations: skein.v1.Managers.CompareGenerations;

            /** Calls Forward. */
            forward: skein.v1.Managers.Forward;

            /** Calls ReadPoint. */
            readPoint: skein.v1.Managers.ReadPoint;

            /** Calls ReadPoints. */
            readPoints: skein.v1.Managers.ReadPoints;

            /** Calls Tunnel. */
            tunnel: skein.v1.Managers.Tunnel;
        }

        namespace Managers {

            /**
             * Callback as used by {@link skein.v1.Managers#join}.
             * @param error Error, if any
             * @param [response] JoinManagerResponse
             */
            type JoinCallback = (error: (Error|null), response?: skein.v1.JoinManagerResponse) => void;

            /** Calls Join. */
            type Join = {
              (request: skein.v1.IJoinManagerRequest, callback: skein.v1.Managers.JoinCallback): void;
              (request: skein.v1.IJoinManagerRequest): Promise<skein.v1.JoinManagerResponse>;
              readonly name: "Join";
              readonly path: "/skein.v1.Managers/Join";
              readonly requestType: "JoinManagerRequest";
              readonly responseType: "JoinManagerResponse";
              readonly requestStream: undefined;
              readonly responseStream: undefined;
            };

            /**
             * Callback as used by {@link skein.v1.Managers#leave}.
             * @param error Error, if any
             * @param [response] LeaveManagerResponse
             */
            type LeaveCallback = (error: (Error|null), response?: skein.v1.LeaveManagerResponse) => void;

            /** Calls Leave. */
            type Leave = {
              (request: skein.v1.ILeaveManagerRequest, callback: skein.v1.Managers.LeaveCallback): void;
              (request: skein.v1.ILeaveManagerRequest): Promise<skein.v1.LeaveManagerResponse>;
              readonly name: "Leave";
              readonly path: "/skein.v1.Managers/Leave";
              readonly requestType: "LeaveManagerRequest";
              readonly responseType: "LeaveManagerResponse";
              readonly requestStream: undefined;
              readonly responseStream: undefined;
            };

            /**
             * Callback as used by {@link skein.v1.Managers#ping}.
             * @param error Error, if any
             * @param [response] PingResponse
             */
            type PingCallback = (error: (Error|null), response?: skein.v1.PingResponse) => void;

            /** Calls Ping. */
            type Ping = {
              (request: skein.v1.IPingRequest, callback: skein.v1.Managers.PingCallback): void;
              (request: skein.v1.IPingRequest): Promise<skein.v1.PingResponse>;
              readonly name: "Ping";
              readonly path: "/skein.v1.Managers/Ping";
              readonly requestType: "PingRequest";
              readonly responseType: "PingResponse";
              readonly requestStream: undefined;
              readonly responseStream: undefined;
            };

            /**
             * Callback as used by {@link skein.v1.Managers#checkJoin}.
             * @param error Error, if any
             * @param [response] CheckJoinResponse
             */
            type CheckJoinCallback = (error: (Error|null), response?: skein.v1.CheckJoinResponse) => void;

            /** Calls CheckJoin. */
            type CheckJoin = {
              (request: skein.v1.ICheckJoinRequest, callback: skein.v1.Managers.CheckJoinCallback): void;
              (request: skein.v1.ICheckJoinRequest): Promise<skein.v1.CheckJoinResponse>;
              readonly name: "CheckJoin";
              readonly path: "/skein.v1.Managers/CheckJoin";
              readonly requestType: "CheckJoinRequest";
              readonly responseType: "CheckJoinResponse";
              readonly requestStream: undefined;
              readonly responseStream: undefined;
            };

            /**
             * Callback as used by {@link skein.v1.Managers#compareGenerations}.
             * @param error Error, if any
             * @param [response] GenerationClaim
             */
            type CompareGenerationsCallback = (error: (Error|null), response?: skein.v1.GenerationClaim) => void;

            /** Calls CompareGenerations. */
            type CompareGenerations = {
              (request: skein.v1.IGenerationClaim, callback: skein.v1.Managers.CompareGenerationsCallback): void;
              (request: skein.v1.IGenerationClaim): Promise<skein.v1.GenerationClaim>;
              readonly name: "CompareGenerations";
              readonly path: "/skein.v1.Managers/CompareGenerations";
              readonly requestType: "GenerationClaim";
              readonly responseType: "GenerationClaim";
              readonly requestStream: undefined;
              readonly responseStream: undefined;
            };

            /**
             * Callback as used by {@link skein.v1.Managers#forward}.
             * @param error Error, if any
             * @param [response] ForwardResponse
             */
            type ForwardCallback = (error: (Error|null), response?: skein.v1.ForwardResponse) => void;

            /** Calls Forward. */
            type Forward = {
              (request: skein.v1.IForwardRequest, callback: skein.v1.Managers.ForwardCallback): void;
              (request: skein.v1.IForwardRequest): Promise<skein.v1.ForwardResponse>;
              readonly name: "Forward";
              readonly path: "/skein.v1.Managers/Forward";
              readonly requestType: "ForwardRequest";
              readonly responseType: "ForwardResponse";
              readonly requestStream: undefined;
              readonly responseStream: true;
            };

            /**
             * Callback as used by {@link skein.v1.Managers#readPoint}.
             * @param error Error, if any
             * @param [response] ReadPointResponse
             */
            type ReadPointCallback = (error: (Error|null), response?: skein.v1.ReadPointResponse) => void;

            /** Calls ReadPoint. */
            type ReadPoint = {
              (request: skein.v1.IReadPointRequest, callback: skein.v1.Managers.ReadPointCallback): void;
              (request: skein.v1.IReadPointRequest): Promise<skein.v1.ReadPointResponse>;
              readonly name: "ReadPoint";
              readonly path: "/skein.v1.Managers/ReadPoint";
              readonly requestType: "ReadPointRequest";
              readonly responseType: "ReadPointResponse";
              readonly requestStream: undefined;
              readonly responseStream: undefined;
            };

            /**
             * Callback as used by {@link skein.v1.Managers#readPoints}.
             * @param error Error, if any
             * @param [response] ReadPointResponse
             */
            type ReadPointsCallback = (error: (Error|null), response?: skein.v1.ReadPointResponse) => void;

            /** Calls ReadPoints. */
            type ReadPoints = {
              (request: skein.v1.IReadPointRequest, callback: skein.v1.Managers.ReadPointsCallback): void;
              (request: skein.v1.IReadPointRequest): Promise<skein.v1.ReadPointResponse>;
              readonly name: "ReadPoints";
              readonly path: "/skein.v1.Managers/ReadPoints";
              readonly requestType: "ReadPointRequest";
              readonly responseType: "ReadPointResponse";
              readonly requestStream: true;
              readonly responseStream: true;
            };

            /**
             * Callback as used by {@link skein.v1.Managers#tunnel}.
             * @param error Error, if any
             * @param [response] TunnelPart
             */
            type TunnelCallback = (error: (Error|null), response?: skein.v1.TunnelPart) => void;

            /** Calls Tunnel. */
            type Tunnel = {
              (request: skein.v1.ITunnelPart, callback: skein.v1.Managers.TunnelCallback): void;
              (request: skein.v1.ITunnelPart): Promise<skein.v1.TunnelPart>;
              readonly name: "Tunnel";
              readonly path: "/skein.v1.Managers/Tunnel";
              readonly requestType: "TunnelPart";
              readonly responseType: "TunnelPart";
              readonly requestStream: true;
              readonly responseStream: true;
            };
        }

        /** Represents a Dispatcher */
        class Dispatcher extends $protobuf.rpc.Service {

            /**
             * Constructs a new Dispatcher service.
             * @param rpcImpl RPC implementation
             * @param [requestDelimited=false] Whether requests are length-delimited
             * @param [responseDelimited=false] Whether responses are length-delimited
             */
            constructor(rpcImpl: $protobuf.RPCImpl, requestDelimited?: boolean, responseDelimited?: boolean);

            /**
             * Creates new Dispatcher service using the specified rpc implementation.
             * @param rpcImpl RPC implementation
             * @param [requestDelimited=false] Whether requests are length-delimited
             * @param [responseDelimited=false] Whether responses are length-delimited
             * @returns RPC service. Useful where requests and/or responses are streamed.
             */
            static create(rpcImpl: $protobuf.RPCImpl, requestDelimited?: boolean, responseDelimited?: boolean): Dispatcher;

            /** Calls Session. */
            session: skein.v1.Dispatcher.Session;

            /** Calls PublishLog. */
            publishLog: skein.v1.Dispatcher.PublishLog;

            /** Calls Attach. */
            attach: skein.v1.Dispatcher.Attach;

            /** Calls Detach. */
            detach: skein.v1.Dispatcher.Detach;

            /** Calls CacheImage. */
            cacheImage: skein.v1.Dispatcher.CacheImage;
        }

        namespace Dispatcher {

            /**
             * Callback as used by {@link skein.v1.Dispatcher#session}.
             * @param error Error, if any
             * @param [response] ManagerMessage
             */
            type SessionCallback = (error: (Error|null), response?: skein.v1.ManagerMessage) => void;

            /** Calls Session. */
            type Session = {
              (request: skein.v1.IWorkerMessage, callback: skein.v1.Dispatcher.SessionCallback): void;
              (request: skein.v1.IWorkerMessage): Promise<skein.v1.ManagerMessage>;
              readonly name: "Session";
              readonly path: "/skein.v1.Dispatcher/Session";
              readonly requestType: "WorkerMessage";
              readonly responseType: "ManagerMessage";
              readonly requestStream: true;
              readonly responseStream: true;
            };

            /**
             * Callback as used by {@link skein.v1.Dispatcher#publishLog}.
             * @param error Error, if any
             * @param [response] PublishLogResponse
             */
            type PublishLogCallback = (error: (Error|null), response?: skein.v1.PublishLogResponse) => void;

            /** Calls PublishLog. */
            type PublishLog = {
              (request: skein.v1.ILogChunk, callback: skein.v1.Dispatcher.PublishLogCallback): void;
              (request: skein.v1.ILogChunk): Promise<skein.v1.PublishLogResponse>;
              readonly name: "PublishLog";
              readonly path: "/skein.v1.Dispatcher/PublishLog";
              readonly requestType: "LogChunk";
              readonly responseType: "PublishLogResponse";
              readonly requestStream: true;
              readonly responseStream: undefined;
            };

            /**
             * Callback as used by {@link skein.v1.Dispatcher#attach}.
             * @param error Error, if any
             * @param [response] AttachResponse
             */
            type AttachCallback = (error: (Error|null), response?: skein.v1.AttachResponse) => void;

            /** Calls Attach. */
            type Attach = {
              (request: skein.v1.IAttachRequest, callback: skein.v1.Dispatcher.AttachCallback): void;
              (request: skein.v1.IAttachRequest): Promise<skein.v1.AttachResponse>;
              readonly name: "Attach";
              readonly path: "/skein.v1.Dispatcher/Attach";
              readonly requestType: "AttachRequest";
              readonly responseType: "AttachResponse";
              readonly requestStream: undefined;
              readonly responseStream: undefined;
            };

            /**
             * Callback as used by {@link skein.v1.Dispatcher#detach}.
             * @param error Error, if any
             * @param [response] DetachResponse
             */
            type DetachCallback = (error: (Error|null), response?: skein.v1.DetachResponse) => void;

            /** Calls Detach. */
            type Detach = {
              (request: skein.v1.IDetachRequest, callback: skein.v1.Dispatcher.DetachCallback): void;
              (request: skein.v1.IDetachRequest): Promise<skein.v1.DetachResponse>;
              readonly name: "Detach";
              readonly path: "/skein.v1.Dispatcher/Detach";
              readonly requestType: "DetachRequest";
              readonly responseType: "DetachResponse";
              readonly requestStream: undefined;
              readonly responseStream: undefined;
            };

            /**
             * Callback as used by {@link skein.v1.Dispatcher#cacheImage}.
             * @param error Error, if any
             * @param [response] CacheImageResponse
             */
            type CacheImageCallback = (error: (Error|null), response?: skein.v1.CacheImageResponse) => void;

            /** Calls CacheImage. */
            type CacheImage = {
              (request: skein.v1.ICacheImageRequest, callback: skein.v1.Dispatcher.CacheImageCallback): void;
              (request: skein.v1.ICacheImageRequest): Promise<skein.v1.CacheImageResponse>;
              readonly name: "CacheImage";
              readonly path: "/skein.v1.Dispatcher/CacheImage";
              readonly requestType: "CacheImageRequest";
              readonly responseType: "CacheImageResponse";
              readonly requestStream: undefined;
              readonly responseStream: undefined;
            };
        }
    }
}
