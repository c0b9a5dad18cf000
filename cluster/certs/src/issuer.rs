//! Reads the two fields of a CA's certificate that each issued certificate repeats: the subject
//! and the key identifier (RFC 5280, section 4.1).
//!
//! rcgen can do this too, but only with a complete X.509 parser and its many dependencies. This
//! module uses yasna, which rcgen already needs. It verifies nothing: rustls does that on the nodes.

use rcgen::string::{BmpString, UniversalString};
use rcgen::{CertificateParams, DistinguishedName, DnType, DnValue, Error, KeyIdMethod};
use yasna::models::TaggedDerValue;
use yasna::{ASN1Result, BERReader, Tag, tags};

use crate::CertsError;

/// The object identifier of the extension `subjectKeyIdentifier`.
const SUBJECT_KEY_IDENTIFIER: [u64; 4] = [2, 5, 29, 14];

struct Fields {
    subject: Vec<Attribute>,
    key_id: Option<Vec<u8>>,
}

/// One component of a name, such as `CN=Example`.
struct Attribute {
    kind: DnType,
    value: TaggedDerValue,
}

/// Returns the parameters with which rcgen signs in the name of this certificate.
pub(crate) fn params(certificate: &[u8]) -> Result<CertificateParams, CertsError> {
    // BER is a superset of DER, and some CAs do not encode their certificates strictly.
    let fields = yasna::parse_ber(certificate, read_certificate)
        .map_err(|_| CertsError::Issue(Error::CouldNotParseCertificate))?;

    let mut params = CertificateParams::default();
    params.distinguished_name = DistinguishedName::new();
    for Attribute { kind, value } in fields.subject {
        // rcgen keeps one value of each kind, so its certificates would name another issuer.
        if params.distinguished_name.get(&kind).is_some() {
            return Err(CertsError::RepeatedAttribute);
        }
        let value = name_value(&value).map_err(CertsError::Issue)?;
        params.distinguished_name.push(kind, value);
    }
    params.key_identifier_method = match fields.key_id {
        Some(key_id) => KeyIdMethod::PreSpecified(key_id),
        None => KeyIdMethod::Sha256,
    };
    Ok(params)
}

fn read_certificate(reader: BERReader<'_, '_>) -> ASN1Result<Fields> {
    reader.read_sequence(|certificate| {
        let fields = read_signed_part(certificate.next())?;
        let _algorithm = certificate.next().read_der()?;
        let _signature = certificate.next().read_der()?;
        Ok(fields)
    })
}

fn read_signed_part(reader: BERReader<'_, '_>) -> ASN1Result<Fields> {
    reader.read_sequence(|fields| {
        // A certificate of version 1 omits its version.
        let _version = fields
            .read_optional(|field| field.read_tagged(Tag::context(0), |value| value.read_der()))?;
        let _serial_number = fields.next().read_der()?;
        let _algorithm = fields.next().read_der()?;
        let _issuer = fields.next().read_der()?;
        let _validity = fields.next().read_der()?;
        let subject = fields.next().collect_sequence_of(read_attribute)?;
        let _public_key = fields.next().read_der()?;

        // The remaining fields are optional: two obsolete IDs, and the extensions with tag 3.
        let mut key_id = None;
        while let Some(field) = fields.read_optional(|field| field.read_tagged_der())? {
            if field.tag() == Tag::context(3) {
                key_id = yasna::parse_ber(field.value(), find_key_id)?;
            }
        }
        Ok(Fields { subject, key_id })
    })
}

/// Reads a set of exactly one attribute, because rcgen cannot write larger sets.
fn read_attribute(reader: BERReader<'_, '_>) -> ASN1Result<Attribute> {
    reader.read_set(|set| {
        set.next(&[tags::TAG_SEQUENCE])?.read_sequence(|attribute| {
            let kind = DnType::from_oid(attribute.next().read_oid()?.components());
            let value = attribute.next().read_tagged_der()?;
            Ok(Attribute { kind, value })
        })
    })
}

fn find_key_id(extensions: BERReader<'_, '_>) -> ASN1Result<Option<Vec<u8>>> {
    let mut key_id = None;
    extensions.read_sequence_of(|extension| {
        extension.read_sequence(|fields| {
            let id = fields.next().read_der()?;
            let _is_critical = fields.read_optional(|field| field.read_bool())?;
            let value = fields.next().read_bytes()?;

            // The ID of a private extension may have components that are too large for yasna.
            let is_key_id = yasna::parse_ber(&id, |id| id.read_oid())
                .is_ok_and(|id| *id.components() == SUBJECT_KEY_IDENTIFIER);
            if is_key_id && key_id.is_none() {
                key_id = yasna::parse_ber(&value, |value| value.read_bytes()).ok();
            }
            Ok(())
        })
    })?;
    Ok(key_id)
}

/// Keeps the string type, because rustls compares names byte for byte.
fn name_value(value: &TaggedDerValue) -> Result<DnValue, Error> {
    let bytes = value.value();
    let text = || std::str::from_utf8(bytes).map_err(|_| Error::CouldNotParseCertificate);

    Ok(match value.tag() {
        tags::TAG_UTF8STRING => DnValue::Utf8String(text()?.to_owned()),
        tags::TAG_PRINTABLESTRING => DnValue::PrintableString(text()?.try_into()?),
        tags::TAG_IA5STRING => DnValue::Ia5String(text()?.try_into()?),
        tags::TAG_TELETEXSTRING => DnValue::TeletexString(text()?.try_into()?),
        tags::TAG_BMPSTRING => DnValue::BmpString(BmpString::from_utf16be(bytes.to_vec())?),
        tags::TAG_UNIVERSALSTRING => {
            DnValue::UniversalString(UniversalString::from_utf32be(bytes.to_vec())?)
        }
        _ => return Err(Error::CouldNotParseCertificate),
    })
}

#[cfg(test)]
mod tests {
    use rcgen::{BasicConstraints, IsCa, KeyPair};
    use treewarden_remote::transport::{Credentials, Identity, pem};

    use super::*;
    use crate::{Authority, Issued};

    /// An RSA CA from OpenSSL, signed by `CN=Root`, with the key identifier `01020304`.
    const INTERMEDIATE: &str = "\
-----BEGIN CERTIFICATE-----
MIICJjCCAdigAwIBAgIUJQpMWm6EGKsA4owWOwkmk/1hriswBQYDK2VwMA8xDTAL
BgNVBAMMBFJvb3QwHhcNMjcwMTAyMTU0MjEwWhcNMjcwMjAxMTU0MjEwWjAdMQsw
CQYDVQQGEwJERTEOMAwGA1UEAwwFTm9kZXMwggEiMA0GCSqGSIb3DQEBAQUAA4IB
DwAwggEKAoIBAQC6WtoAm6mfvkssfTPjLAs/cwNNaLfHUQZLo6iw1+LqYKgANII/
iEEd9RiJU4V/TWPpgDWVtdrpg1HhDI6gH1PUr3XZWNWLibbLLGJ/DtnRkDauvPLh
dNgEWOguaR+RkFn50uUy7MsHPHFAeCD/FkZu3tREhIzLke3kossM5I45YnbhKWwl
PizItGKCn4bvLmPO+YRwBdsddQy9Vzxav0JEeIjoUkZDbMP6OEwqCW5WTz7N7Op2
uISf0K7XaMrf0qyGq2khszExiwQJWaF732R/Dxg2ko6DIg1iRkpeNgZzv4dDLvwK
Tj/ifR95/v2trCYssk7HLDqOtO0TS2ONMiRdAgMBAAGjPjA8MA8GA1UdEwEB/wQF
MAMBAf8wGgYUaYPwnafrz97gx6GnssCUjMj513YEAgUAMA0GA1UdDgQGBAQBAgME
MAUGAytlcANBAN9h3hC7NDgwX6hFBUHOltoIEmbhpdYcTop1puHt6RTtLntm0WCo
h81IIslhHcNHsYY73f2//GjldOUxwkmAZQg=
-----END CERTIFICATE-----
";

    /// A self-signed certificate of version 1 from OpenSSL, without extensions.
    const VERSION_1: &str = "\
-----BEGIN CERTIFICATE-----
MIHYMIGLAhQKSrkdfY4uSTX3yE8CZp8y5bB1PzAFBgMrZXAwDzENMAsGA1UEAwwE
Um9vdDAeFw0yNzAxMDIxNTQyMDlaFw0yNzAyMDExNTQyMDlaMA8xDTALBgNVBAMM
BFJvb3QwKjAFBgMrZXADIQAPRPWpI0wDpm1FAvIo0Rd051JjXsR9YsSY0YEPJVF6
RjAFBgMrZXADQQBcQe9Qkn4Pdg1ERkeNWb3wgFSKtwQSEBk8Xp3txjYR61MH0MqS
GgQaPUE5nAT0Rc8AKvSfHduP+tjgFcRTgUIC
-----END CERTIFICATE-----
";

    fn assert_nodes_accept_certificates_of(ca: &Issued) {
        let authority = Authority::from_pem(ca.clone()).unwrap();
        let node = authority
            .issue(&Identity::new("shop", "a").unwrap(), 1)
            .unwrap();
        Credentials::from_pem(
            ca.certificate.as_bytes(),
            node.certificate.as_bytes(),
            node.key.as_bytes(),
        )
        .unwrap();
    }

    #[test]
    fn generated_ca_issues_certificates_after_it_is_loaded() {
        assert_nodes_accept_certificates_of(Authority::generate("shop", 1).unwrap().issued());
    }

    #[test]
    fn name_of_a_foreign_ca_may_use_any_string_type() {
        for value in [
            DnValue::Utf8String("Müller".into()),
            DnValue::PrintableString("Example".try_into().unwrap()),
            DnValue::Ia5String("Example".try_into().unwrap()),
            DnValue::TeletexString("Example".try_into().unwrap()),
            DnValue::BmpString("Müller".try_into().unwrap()),
            DnValue::UniversalString("Müller".try_into().unwrap()),
        ] {
            let key = KeyPair::generate().unwrap();
            let mut ca = crate::params("CA", crate::Validity::Days(1));
            ca.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
            ca.distinguished_name.push(DnType::OrganizationName, value);

            assert_nodes_accept_certificates_of(&Issued {
                certificate: ca.self_signed(&key).unwrap().pem(),
                key: key.serialize_pem(),
            });
        }
    }

    #[test]
    fn validity_beyond_the_year_9999_ends_in_that_year() {
        assert_nodes_accept_certificates_of(
            Authority::generate("shop", u32::MAX).unwrap().issued(),
        );
    }

    #[test]
    fn ca_whose_name_repeats_an_attribute_is_rejected() {
        let key = KeyPair::generate().unwrap();
        let mut ca = crate::params("CA", crate::Validity::Days(1));
        ca.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        let name = &mut ca.distinguished_name;
        name.push(DnType::OrganizationalUnitName, "Operations");
        name.push(DnType::CustomDnType(vec![2, 5, 4, 11]), "Clusters");

        let loaded = Authority::from_pem(Issued {
            certificate: ca.self_signed(&key).unwrap().pem(),
            key: key.serialize_pem(),
        });
        let error = loaded.unwrap_err().to_string();
        assert!(error.contains("repeats an attribute"), "{error}");
    }

    #[test]
    fn intermediate_ca_signs_with_its_own_name_and_key_id() {
        let read = params(&pem::certificates(INTERMEDIATE.as_bytes()).unwrap()[0]).unwrap();

        let mut name = DistinguishedName::new();
        name.push(
            DnType::CountryName,
            DnValue::PrintableString("DE".try_into().unwrap()),
        );
        name.push(DnType::CommonName, "Nodes");
        assert_eq!(read.distinguished_name, name);
        assert_eq!(
            read.key_identifier_method,
            KeyIdMethod::PreSpecified(vec![1, 2, 3, 4])
        );
    }

    #[test]
    fn version_and_extensions_are_optional() {
        let read = params(&pem::certificates(VERSION_1.as_bytes()).unwrap()[0]).unwrap();

        assert_eq!(
            read.distinguished_name.get(&DnType::CommonName),
            Some(&DnValue::from("Root"))
        );
        assert_eq!(read.key_identifier_method, KeyIdMethod::Sha256);
    }

    #[test]
    fn truncated_certificate_is_rejected() {
        let der = pem::certificates(INTERMEDIATE.as_bytes()).unwrap()[0].to_vec();
        for length in 0..der.len() {
            assert!(params(&der[..length]).is_err(), "{length} bytes");
        }
    }
}
