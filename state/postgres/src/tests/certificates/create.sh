# Writes NAME.crt and NAME.key to the current directory, as PostgreSQL's manual does. Without
# extensions, OpenSSL before 3.2 issues X.509 version 1 certificates.
#
# The certificates beside this file are its output. After replacing them, update `ISSUED` in mod.rs.
set -e
key="-nodes -newkey ec -pkeyopt ec_paramgen_curve:prime256v1"
root() { name=$1 cn=$2; shift 2
    openssl req -new -x509 -days 9 -text $key -subj "/CN=$cn" -keyout $name.key -out $name.crt "$@"; }
issue() {
    openssl req -new $key -subj "/CN=$2" -keyout $1.key -out $1.csr
    echo "$4" >$1.ext
    openssl x509 -req -days 9 -in $1.csr -CA $3.crt -CAkey $3.key -CAcreateserial -out $1.crt ${4:+-extfile $1.ext}; }
root ca ca
root impostor ca
root self localhost
root constrained constrained -addext 'nameConstraints=permitted;DNS:example.com'
issue san other ca subjectAltName=DNS:localhost
issue v1 localhost ca
issue cn localhost ca basicConstraints=CA:FALSE
issue shadowed localhost ca subjectAltName=DNS:other
issue wildcard '*.example.com' ca
issue ip 127.0.0.1 ca
issue client app ca
issue outside-v1 localhost constrained
issue outside-cn localhost constrained basicConstraints=CA:FALSE
